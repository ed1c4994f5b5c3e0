package tests

import (
	"reflect"
	"sync"
	"testing"
	"time"

	"example.com/cachalot"
)

// panicInRelease makes the package panic halfway through a release, and recovers as net/http does.
func panicInRelease(lock *cachalot.HeldLock) (recovered any) {
	field := (*func(error))(reflect.ValueOf(lock).Elem().FieldByName("cancel").Addr().UnsafePointer())
	cancel, once := *field, &sync.Once{}
	*field = func(cause error) {
		once.Do(func() { panic("a bug") })
		cancel(cause)
	}
	defer func() { recovered = recover() }()
	return lock.Release()
}

func TestAPanicThatTheProgramRecoversFromEndsAllLocksAndCalls(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	client, other := c.local(t, 0), c.local(t, 0)
	victim, held := acquire(t, client, "victim", time.Hour, nil), acquire(t, client, "held", time.Hour, nil)
	ends := []<-chan struct{}{victim.Context().Done(), held.Context().Done()}
	acquire(t, other, "busy", time.Hour, nil)
	waiter := acquireLater(bounded(t), client, "busy", time.Hour)
	c.agents[0].awaitWaiters(t, "busy", 1)

	if recovered := panicInRelease(victim); recovered != "a bug" {
		t.Fatalf("the caller got %v instead of the panic", recovered)
	}
	for _, end := range ends {
		receive(t, end)
	}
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
