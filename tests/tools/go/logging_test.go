package tests

import (
	"fmt"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/cachalot"
)

// journal collects the lines of a Config.Logf.
type journal struct {
	mutex sync.Mutex
	lines []string
}

func (j *journal) logf(format string, arguments ...any) {
	j.mutex.Lock()
	defer j.mutex.Unlock()
	j.lines = append(j.lines, fmt.Sprintf(format, arguments...))
}

// count returns the number of lines that contain all parts.
func (j *journal) count(parts ...string) (count int) {
	j.mutex.Lock()
	defer j.mutex.Unlock()
	for _, line := range j.lines {
		matches := true
		for _, part := range parts {
			matches = matches && strings.Contains(line, part)
		}
		if matches {
			count++
		}
	}
	return count
}

func (j *journal) await(t *testing.T, parts ...string) {
	t.Helper()
	await(t, fmt.Sprintf("a line with %q", parts), func() bool { return j.count(parts...) > 0 })
}

// clock moves the clock of one coordinator, and of the agent in a test cluster.
type clock struct{ offset atomic.Int64 }

// takeClock must precede the coordinator's first call.
func takeClock(client *cachalot.Coordinator) *clock {
	driver := reflect.ValueOf(client).Elem().FieldByName("driver").Elem()
	field := (*func() time.Duration)(driver.FieldByName("now").Addr().UnsafePointer())
	now, c := *field, &clock{}
	*field = func() time.Duration { return now() + time.Duration(c.offset.Load()) }
	return c
}

func (c *clock) advance(length time.Duration) { c.offset.Add(int64(length)) }

// expectRenewed lets more than the lock's lease of one minute pass.
func (c *clock) expectRenewed(t *testing.T, lock *cachalot.HeldLock) {
	t.Helper()
	for step := 0; step < 4; step++ {
		c.advance(20 * time.Second)
		await(t, "a renewal", func() bool { return lock.Remaining() > 45*time.Second })
	}
	must(t, lock.Err())
}

// double is a test cluster whose log and clock the test has.
type double struct {
	*cachalot.TestCluster
	*clock
	log *journal
}

func newDouble(t *testing.T) double {
	t.Parallel()
	log := &journal{}
	cluster := cachalot.NewTestCluster(&cachalot.Config{Logf: log.logf})
	t.Cleanup(func() { cluster.Close() })
	return double{cluster, takeClock(cluster.Coordinator), log}
}

func TestEachLossIsLoggedOnceWhenItHappens(t *testing.T) {
	d := newDouble(t)
	revoked := acquire(t, d.Coordinator, "revoked", time.Hour, nil)
	must(t, d.Revoke(bounded(t), "revoked", 0, "it hangs"))
	d.log.await(t, `lost the lock "revoked"`, "revoked: it hangs")
	must(t, revoked.Release())

	limited := acquire(t, d.Coordinator, "limited", time.Minute, &cachalot.Options{HoldAtMost: time.Minute})
	must(t, d.Lock("by key", time.Minute))
	d.advance(time.Minute)
	d.log.await(t, `lost the lock "limited"`, "HoldAtMost")
	d.log.await(t, `lost the lock "by key"`, "expired")
	expectError(t, limited.Release(), cachalot.ErrExpired)

	must(t, acquire(t, d.Coordinator, "released", time.Hour, nil).Release())
	must(t, d.Close())
	expect(t, d.log.count(), 3)
}

func TestALockThatTheAgentHasEndedIsLogged(t *testing.T) {
	d := newDouble(t)
	lock := acquire(t, d.Coordinator, "job", time.Minute, nil)
	driver := reflect.ValueOf(d.Coordinator).Elem().FieldByName("driver").Elem()
	mutex := (*sync.Mutex)(driver.FieldByName("mutex").Addr().UnsafePointer())
	agent := reflect.ValueOf(d.TestCluster).Elem().FieldByName("agent").Elem().Field(0)
	mutex.Lock()
	reflect.NewAt(agent.Type().Elem(), agent.UnsafePointer()).Interface().(interface{ Expire(int64) }).Expire(int64(lock.Token()))
	mutex.Unlock()
	d.advance(20 * time.Second)
	d.log.await(t, `lost the lock "job"`, "not held")
}

func TestAFailedCoordinatorLogsItsLosses(t *testing.T) {
	d := newDouble(t)
	acquire(t, d.Coordinator, "held", time.Hour, nil)
	panicInRelease(t, d.Coordinator)
	d.log.await(t, `lost the lock "held"`, "panicked")
}

// A line that came later would make t.Logf panic.
func TestLoseAndCloseReturnAfterTheirLines(t *testing.T) {
	d := newDouble(t)
	for round := 1; round <= 20; round++ {
		acquire(t, d.Coordinator, "lost", time.Hour, nil)
		must(t, d.Lose("lost"))
		expect(t, d.log.count(), round)
	}
	lock := acquire(t, d.Coordinator, "revoked", time.Hour, nil)
	must(t, d.Revoke(bounded(t), "revoked", 0, "enough"))
	must(t, d.Close())
	expectError(t, lock.Err(), cachalot.ErrRevoked)
	expect(t, d.log.count(`lost the lock "revoked"`), 1)
}

func TestACloseLogsTheLocksForWhichItWaits(t *testing.T) {
	d := newDouble(t)
	lock := acquire(t, d.Coordinator, "job", time.Hour, nil)
	closed := inBackground(d.Close)
	d.log.await(t, "Close is waiting", `"job"`)
	must(t, lock.Release())
	must(t, receive(t, closed))
}

func TestALogThatBlocksDelaysNoRenewal(t *testing.T) {
	t.Parallel()
	unblock := make(chan struct{})
	cluster := cachalot.NewTestCluster(&cachalot.Config{Logf: func(string, ...any) { <-unblock }})
	defer cluster.Close()
	defer close(unblock)
	clock := takeClock(cluster.Coordinator)
	kept := acquire(t, cluster.Coordinator, "kept", time.Minute, nil)
	acquire(t, cluster.Coordinator, "lost", time.Minute, nil)
	must(t, receive(t, inBackground(func() error { return cluster.Lose("lost") })))
	clock.expectRenewed(t, kept)
	must(t, kept.Release())
}

func inBackground(call func() error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- call() }()
	return result
}
