package main

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"example.com/cachalot"
)

// Of each client, while it takes its locks.
const acquiresAtOnce = 10

// The leader's address comes first.
func connectToCachalot(addresses []string) pair {
	cluster := cachalot.NewCoordinator(addresses[0], nil, nil)
	return func(key string) error {
		lock, err := cluster.Acquire(context.Background(), key, lease, nil)
		if err != nil {
			return err
		}
		return lock.Release()
	}
}

// hold prints one line when all locks are taken, and another after the duration.
func hold(addresses []string, clients int, duration time.Duration, count int, output *json.Encoder) {
	locks, began := make([]*cachalot.HeldLock, count), time.Now()
	inParallel(clients, func(client int) {
		first := client % len(addresses)
		own := append(addresses[first:len(addresses):len(addresses)], addresses[:first]...)
		cluster := cachalot.NewCoordinator(strings.Join(own, ","), nil, nil)
		inParallel(acquiresAtOnce, func(worker int) {
			for i := client + worker*clients; i < count; i += clients * acquiresAtOnce {
				locks[i] = must(cluster.Acquire(context.Background(), fmt.Sprint("held/", i), lease, nil))
			}
		})
	})
	must(0, output.Encode(figures{"taking_s": time.Since(began).Seconds()}))
	time.Sleep(duration)
	lost := 0.0
	for _, lock := range locks {
		if lock.Err() != nil {
			lost++
		}
	}
	must(0, output.Encode(figures{"lost": lost}))
}
