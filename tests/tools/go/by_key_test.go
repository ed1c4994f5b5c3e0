package tests

import (
	"fmt"
	"testing"
	"time"

	"example.com/cachalot"
)

func (d double) lockElsewhere(t *testing.T, key string) (lock *cachalot.HeldLock) {
	t.Helper()
	must(t, receive(t, inBackground(func() error {
		err := d.Lock(key, time.Hour)
		lock = d.Held(key)
		return err
	})))
	return lock
}

// expectNotOurs checks that this goroutine cannot reach the lock by its key.
func (d double) expectNotOurs(t *testing.T, lock *cachalot.HeldLock) {
	t.Helper()
	expectError(t, d.Release(lock.Key()), cachalot.ErrNotHeld, cachalot.ErrRefused)
	expectError(t, d.Renew(lock.Key(), time.Hour), cachalot.ErrNotHeld, cachalot.ErrRefused)
	expect(t, d.Held(lock.Key()), nil)
	must(t, d.Verify(bounded(t), lock.Key(), lock.Token()))
	must(t, lock.Release())
}

func TestAReleaseByKeyDoesNotFreeTheLockOfAnotherCaller(t *testing.T) {
	d := newDouble(t)
	must(t, d.Lock("overrun", time.Hour))
	must(t, d.Lose("overrun"))
	d.expectNotOurs(t, d.lockElsewhere(t, "overrun"))

	must(t, d.Lock("released twice", time.Hour))
	must(t, d.Release("released twice"))
	d.expectNotOurs(t, d.lockElsewhere(t, "released twice"))

	winner := d.lockElsewhere(t, "refused")
	expectError(t, d.Lock("refused", time.Hour), cachalot.ErrHeld)
	d.expectNotOurs(t, winner)
}

func TestASingleCallerMayUseOtherGoroutinesUntilALockIsLeftUnreleased(t *testing.T) {
	d := newDouble(t)
	release := func() error { return d.Release("job") }
	for round := 0; round < 2; round++ {
		must(t, d.Lock("job", time.Hour))
		expectError(t, d.Lock("job", time.Hour), cachalot.ErrHeld)
		must(t, receive(t, inBackground(func() error { return d.Renew("job", time.Hour) })))
		must(t, receive(t, inBackground(release)))
		expectError(t, release(), cachalot.ErrNotHeld)
	}
	must(t, d.Lock("job", time.Hour))
	must(t, d.Lose("job"))
	must(t, d.Lock("job", time.Hour))
	expectError(t, receive(t, inBackground(release)), cachalot.ErrNotHeld)
	must(t, release())
}

func TestManyOtherKeysDoNotHideThatAKeyIsContested(t *testing.T) {
	d := newDouble(t)
	useKeys := func(prefix string, end func(key string) error) {
		for i := 0; i < 15_000; i++ {
			must(t, d.Lock(fmt.Sprint(prefix, i), time.Hour))
			must(t, end(fmt.Sprint(prefix, i)))
		}
	}
	must(t, d.Lock("overrun", time.Hour))
	must(t, d.Lose("overrun"))
	useKeys("released ", d.Release)
	d.expectNotOurs(t, d.lockElsewhere(t, "overrun"))
	d.lockElsewhere(t, "single")
	must(t, d.Release("single"))

	useKeys("expired ", func(string) error { d.advance(2 * time.Hour); return nil })
	for i := 0; i < 100; i++ {
		d.expectNotOurs(t, d.lockElsewhere(t, fmt.Sprint("expired ", i)))
	}
}
