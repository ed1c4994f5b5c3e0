package tests

import (
	"context"
	"fmt"
	"os"
	"reflect"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/cachalot"
)

const crowd = 256

// together runs a step in goroutines that become ready at once.
func together(t *testing.T, step func(number int) error) {
	var running sync.WaitGroup
	for number := 0; number < crowd; number++ {
		running.Add(1)
		go func(number int) {
			defer running.Done()
			if err := step(number); err != nil {
				t.Error(err)
			}
		}(number)
	}
	if running.Wait(); t.Failed() {
		t.FailNow()
	}
}

// expectSharedCost allows a count to rise by one for four pairs. With one processor, the machine's load hardly affects it.
func expectSharedCost(t *testing.T, client *cachalot.Coordinator, count func() int64) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	must(t, client.Connect())
	var locks [crowd]*cachalot.HeldLock
	before := count()
	together(t, func(i int) (err error) {
		locks[i], err = client.Acquire(context.Background(), fmt.Sprint(i), time.Minute, nil)
		return err
	})
	together(t, func(i int) error { return locks[i].Release() })
	cost := count() - before
	if t.Logf("%d pairs take %d", crowd, cost); cost > crowd/4 {
		t.Errorf("the budget is %d", crowd/4)
	}
}

func TestConcurrentCallsShareReadingsOfTheClock(t *testing.T) {
	client := cachalot.NewTestCluster(nil).Coordinator
	defer client.Close()
	driver := reflect.ValueOf(client).Elem().FieldByName("driver").Elem()
	field := (*func() time.Duration)(driver.FieldByName("now").Addr().UnsafePointer())
	now, readings := *field, &atomic.Int64{}
	*field = func() time.Duration {
		readings.Add(1)
		return now()
	}
	expectSharedCost(t, client, readings.Load)
}

func TestConcurrentCallsShareWrites(t *testing.T) {
	expectSharedCost(t, startCluster(t, 1).local(t, 0), func() (writes int64) {
		text, err := os.ReadFile("/proc/self/io")
		if err != nil {
			t.Skip("this kernel does not count writes: ", err)
		}
		var other int64
		_, err = fmt.Sscanf(string(text), "rchar: %d\nwchar: %d\nsyscr: %d\nsyscw: %d", &other, &other, &other, &writes)
		must(t, err)
		return writes
	})
}

func TestAnAcquireThatIsCancelledBeforeItsTurnLeavesNoLock(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	client := cachalot.NewTestCluster(nil)
	defer client.Close()
	together(t, func(i int) error {
		ctx, cancel := context.WithCancel(context.Background())
		go cancel()
		if lock, err := client.Acquire(ctx, fmt.Sprint(i), time.Minute, nil); err == nil {
			return lock.Release()
		}
		return nil
	})
	locks, err := client.GetLocks()
	must(t, err)
	expect(t, len(locks), 0)
}

func TestConcurrentReleasesOfALockHaveOneResult(t *testing.T) {
	client := cachalot.NewTestCluster(nil)
	defer client.Close()
	held, lost := acquire(t, client.Coordinator, "held", time.Hour, nil), acquire(t, client.Coordinator, "lost", time.Hour, nil)
	must(t, client.Lose("lost"))
	var results [crowd]error
	together(t, func(i int) error {
		results[i] = lost.Release()
		return held.Release()
	})
	for _, result := range results {
		expectError(t, result, cachalot.ErrExpired)
	}
}
