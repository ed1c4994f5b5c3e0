// Load is the Go load of tools:bench. It prints its figures as one line of JSON.
//
//	load cachalot|etcd ADDRESSES GOROUTINES SECONDS
//	load cachalot-failover|etcd-failover ADDRESS GOROUTINES SECONDS
//	load hold ADDRESSES CLIENTS SECONDS LOCKS
//
// The first two forms run one turn, and another for each line of their input.
// A turn of the second lasts until its first pair, and ignores the numbers.
// ADDRESSES are separated by commas. The certificates are those of
// $CACHALOT_CLIENT_CERT, _KEY and _CA.
package main

import (
	"bufio"
	"encoding/json"
	"log"
	"os"
	"sort"
	"strconv"
	"strings"
	"sync"
	"time"
)

const lease = 30 * time.Second

type figures map[string]float64

// pair takes a lock and releases it.
type pair func(key string) error

// Each connects to the leader among some addresses.
var systems = map[string]func(addresses []string) pair{"cachalot": connectToCachalot}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func inParallel(count int, work func(number int)) {
	var running sync.WaitGroup
	for number := 0; number < count; number++ {
		running.Add(1)
		go func(number int) {
			defer running.Done()
			work(number)
		}(number)
	}
	running.Wait()
}

// measurePairs runs one turn. Each goroutine has a key of its own, and completes at least one pair.
func measurePairs(take pair, goroutines int, duration time.Duration) figures {
	start := time.Now()
	results := make([][]time.Duration, goroutines)
	inParallel(goroutines, func(number int) {
		key := "pair/" + strconv.Itoa(number)
		for began := time.Since(start); began < duration || results[number] == nil; {
			must(0, take(key))
			ended := time.Since(start)
			results[number] = append(results[number], ended-began)
			began = ended
		}
	})
	taken := time.Since(start)
	var times []time.Duration
	for _, each := range results {
		times = append(times, each...)
	}
	sort.Slice(times, func(i, j int) bool { return times[i] < times[j] })
	return figures{
		"pairs": float64(len(times)), "pairs_per_s": float64(len(times)) / taken.Seconds(),
		"p50_us": times[len(times)/2].Seconds() * 1e6, "p99_us": times[len(times)*99/100].Seconds() * 1e6,
	}
}

// awaitPair begins an attempt with a new key every few milliseconds, until one succeeds.
func awaitPair(take pair) figures {
	start, ticker := time.Now(), time.NewTicker(5*time.Millisecond)
	defer ticker.Stop()
	done := make(chan time.Duration, 1)
	for {
		go func(key string) {
			if take(key) == nil {
				select {
				case done <- time.Since(start):
				default:
				}
			}
		}("attempt/" + strconv.FormatInt(time.Now().UnixNano(), 10))
		select {
		case taken := <-done:
			return figures{"pairs": 1, "p50_us": taken.Seconds() * 1e6}
		case <-ticker.C:
		}
	}
}

func main() {
	log.SetFlags(0)
	output := json.NewEncoder(os.Stdout)
	if len(os.Args) < 5 {
		log.Fatal("too few arguments; see the package's comment")
	}
	addresses, clients := strings.Split(os.Args[2], ","), must(strconv.Atoi(os.Args[3]))
	duration := must(time.ParseDuration(os.Args[4] + "s"))
	system := strings.TrimSuffix(os.Args[1], "-failover")
	if connect := systems[system]; connect != nil {
		take, input := connect(addresses), bufio.NewScanner(os.Stdin)
		for isAsked := true; isAsked; isAsked = input.Scan() {
			if system == os.Args[1] {
				must(0, output.Encode(measurePairs(take, clients, duration)))
			} else {
				must(0, output.Encode(awaitPair(take)))
			}
		}
	} else if os.Args[1] == "hold" && len(os.Args) == 6 {
		hold(addresses, clients, duration, must(strconv.Atoi(os.Args[5])), output)
	} else {
		log.Fatalf("%s is not built in, or lacks arguments", os.Args[1])
	}
}
