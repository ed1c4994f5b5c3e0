package tests

import (
	"bytes"
	"reflect"
	"runtime/debug"
	"sync"
	"testing"
	"time"

	"example.com/cachalot"
)

// panicInRelease makes the package panic halfway through the release of a new lock, which it
// returns, and recovers as net/http does. Any goroutine may run a release, but only this one
// recovers. So if another has run it, there is no panic, and the next lock is tried.
func panicInRelease(t *testing.T, client *cachalot.Coordinator) (victim *cachalot.HeldLock) {
	t.Helper()
	await(t, "a panic in the caller of Release", func() (hasPanicked bool) {
		victim = acquire(t, client, "victim", time.Hour, nil)
		field := (*func(error))(reflect.ValueOf(victim).Elem().FieldByName("cancel").Addr().UnsafePointer())
		cancel, once := *field, &sync.Once{}
		*field = func(cause error) {
			once.Do(func() {
				if bytes.Contains(debug.Stack(), []byte("cachalot/tests.await(")) {
					panic("a bug")
				}
			})
			cancel(cause)
		}
		defer func() { hasPanicked = recover() == "a bug" }()
		must(t, victim.Release())
		return false
	})
	return victim
}

func TestAPanicThatTheProgramRecoversFromEndsAllLocksAndCalls(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	client, other := c.local(t, 0), c.local(t, 0)
	held := acquire(t, client, "held", time.Hour, nil)
	ended := held.Context().Done()
	acquire(t, other, "busy", time.Hour, nil)
	waiter := acquireLater(bounded(t), client, "busy", time.Hour)
	c.agents[0].awaitWaiters(t, "busy", 1)

	victim := panicInRelease(t, client)
	receive(t, ended)
	receive(t, victim.Context().Done())
	expectError(t, held.Err(), cachalot.ErrNotHeld)
	expectError(t, receive(t, waiter).err, cachalot.ErrClosed, cachalot.ErrUnknown)
	_, err := client.Get(bounded(t), "held")
	expectError(t, err, cachalot.ErrClosed, cachalot.ErrRefused)
	_, err = client.Acquire(bounded(t), "next", time.Hour, nil)
	expectError(t, err, cachalot.ErrClosed, cachalot.ErrRefused)
	expectError(t, victim.Release(), cachalot.ErrNotHeld)
	expectError(t, client.Close(), cachalot.ErrClosed)
	c.agents[0].awaitWaiters(t, "busy", 0)
	must(t, other.Verify(bounded(t), "held", held.Token()))
}
