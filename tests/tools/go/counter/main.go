// Counter contends for a lock with two workers, and records each hold.
//
//	counter KEY FILE SECONDS
//
// It uses $CACHALOT_AGENT. For each hold it appends "TOKEN BEGIN_NS END_NS NAME"
// to FILE: an interval of CLOCK_BOOTTIME throughout which the lock was valid.
package main

import (
	"context"
	"fmt"
	"log"
	"math/rand"
	"os"
	"strconv"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"example.com/cachalot"
)

const (
	workers = 2
	ttl     = 3 * time.Second
	holdMax = 100 * time.Millisecond
)

// sinceBoot reads a clock that all processes share.
func sinceBoot() time.Duration {
	const clockBoottime = 7
	var now syscall.Timespec
	if _, _, errno := syscall.Syscall(syscall.SYS_CLOCK_GETTIME, clockBoottime, uintptr(unsafe.Pointer(&now)), 0); errno != 0 {
		log.Fatal(errno)
	}
	return time.Duration(now.Nano())
}

// hold returns the last instant at which the lock was seen to be valid, or zero.
func hold(lock *cachalot.HeldLock, until time.Duration) (end time.Duration) {
	for {
		now := sinceBoot()
		if lock.Context().Err() != nil {
			return end
		}
		if end = now; end >= until {
			return end
		}
		time.Sleep(2 * time.Millisecond)
	}
}

func work(ctx context.Context, cluster *cachalot.Coordinator, key, name string, file *os.File) {
	random := rand.New(rand.NewSource(int64(sinceBoot())))
	for ctx.Err() == nil {
		lock, err := cluster.Acquire(ctx, key, ttl, &cachalot.Options{Owner: name})
		if err != nil {
			if ctx.Err() == nil {
				log.Print(name, ": ", err)
				time.Sleep(holdMax)
			}
			continue
		}
		begin := sinceBoot()
		if end := hold(lock, begin+time.Duration(random.Int63n(int64(holdMax)))); end != 0 {
			if _, err := fmt.Fprintln(file, lock.Token(), int64(begin), int64(end), name); err != nil {
				log.Fatal(err)
			}
		}
		if err := lock.Release(); err != nil {
			log.Print(name, ": ", err)
		}
	}
}

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: counter KEY FILE SECONDS")
	}
	seconds, err := strconv.ParseFloat(os.Args[3], 64)
	if err != nil {
		log.Fatal(err)
	}
	file, err := os.OpenFile(os.Args[2], os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		log.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(seconds*float64(time.Second)))
	defer cancel()
	cluster := cachalot.NewCoordinator("", nil, &cachalot.Config{Timeout: ttl})
	defer cluster.Close()
	var running sync.WaitGroup
	for i := 1; i <= workers; i++ {
		running.Add(1)
		go func(name string) {
			defer running.Done()
			work(ctx, cluster, os.Args[1], name, file)
		}(fmt.Sprintf("go-%d-%d", os.Getpid(), i))
	}
	running.Wait()
}
