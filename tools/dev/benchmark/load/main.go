// Load is the Go load of tools:bench. It prints its figures as one line of JSON.
//
//	load cachalot|etcd ADDRESSES GOROUTINES SECONDS
//	load hold ADDRESSES CLIENTS SECONDS LOCKS
//
// The first form runs one turn, and another for each line of its input.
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

func main() {
	log.SetFlags(0)
	output := json.NewEncoder(os.Stdout)
	if len(os.Args) < 5 {
		log.Fatal("too few arguments; see the package's comment")
	}
	addresses, clients := strings.Split(os.Args[2], ","), must(strconv.Atoi(os.Args[3]))
	duration := must(time.ParseDuration(os.Args[4] + "s"))
	if connect := systems[os.Args[1]]; connect != nil {
		take, input := connect(addresses), bufio.NewScanner(os.Stdin)
		for isAsked := true; isAsked; isAsked = input.Scan() {
			must(0, output.Encode(measurePairs(take, clients, duration)))
		}
	} else if os.Args[1] == "hold" && len(os.Args) == 6 {
		hold(addresses, clients, duration, must(strconv.Atoi(os.Args[5])), output)
	} else {
		log.Fatalf("%s is not built in, or lacks arguments", os.Args[1])
	}
}
