// Load is the Go client of tests/bench/clients/measure.py, which describes it.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"sync"
	"time"

	"example.com/cachalot"
)

func main() {
	count, _ := strconv.Atoi(os.Args[2])
	workers, _ := strconv.Atoi(os.Args[3])
	cluster := cachalot.NewCoordinator("", nil, nil)
	defer cluster.Close()
	locks, began := make([]*cachalot.HeldLock, count), time.Now()
	var running sync.WaitGroup
	for first := 0; first < workers; first++ {
		running.Add(1)
		go func(i int) {
			defer running.Done()
			for ; i < count; i += workers {
				var err error
				key := os.Args[1] + strconv.Itoa(i)
				if locks[i], err = cluster.Acquire(context.Background(), key, 30*time.Second, nil); err != nil {
					log.Fatal(err)
				}
			}
		}(first)
	}
	running.Wait()
	fmt.Println(time.Since(began).Seconds())
	bufio.NewScanner(os.Stdin).Scan()
	lost := 0
	for _, lock := range locks {
		if lock.Err() != nil {
			lost++
		}
	}
	fmt.Println(lost)
}
