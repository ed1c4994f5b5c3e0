package cachalot

import (
	"context"
	"runtime"
	"time"
)

// How many keys without a lock a coordinator remembers, of each kind: contested or not.
const idleKeysMax = 4096

// Lock takes key for duration, or fails at once with ErrHeld. The lock is not
// renewed automatically. Held returns its token and context.
//
// Held, Renew and Release do not act on the lock of another caller. They work in
// any goroutine until the key is contested: two goroutines have called Lock for
// it, or one of its locks was not released before the next. From then on they
// work only in the goroutine that took the lock. Give others the result of Held.
func (c *Coordinator) Lock(key string, duration time.Duration) error {
	lock, err := c.Acquire(context.Background(), key, duration, &Options{Wait: NoWait, NoRenew: true})
	caller := currentGoroutine()
	c.driver.mutex.Lock()
	defer c.driver.mutex.Unlock()
	c.byKey.note(key, caller, lock)
	return err
}

// Held returns the lock that the caller took with Lock, or nil if it is no longer held.
func (c *Coordinator) Held(key string) *HeldLock {
	if lock, err := c.find(key); err == nil && lock.Err() == nil {
		return lock
	}
	return nil
}

// Renew extends the lock that the caller took with Lock to duration from now.
func (c *Coordinator) Renew(key string, duration time.Duration) error {
	lock, err := c.find(key)
	if err != nil {
		return err.of("renew", key)
	}
	return lock.Renew(untilDanger, duration)
}

// Release releases the lock that the caller took with Lock.
func (c *Coordinator) Release(key string) error {
	lock, err := c.find(key)
	if err != nil {
		return err.of("release", key)
	}
	return lock.Release()
}

func (c *Coordinator) find(key string) (*HeldLock, *Error) {
	c.driver.mutex.Lock()
	use := c.byKey.uses[key]
	isUnreleased, isContested := use.isUnreleased(), use.isContested || c.byKey.areAllContested
	c.driver.mutex.Unlock()
	switch {
	case !isUnreleased:
		return nil, &Error{Reason: ErrNotHeld}
	case isContested && use.caller != currentGoroutine():
		return nil, failure(ErrNotHeld, "another goroutine took the latest lock of this key, which has had several callers or "+
			"an unreleased lock; to share a lock, pass on the result of Held or Acquire")
	}
	return use.lock, nil
}

// keyUses remembers who has called Lock for each key. It needs the driver's mutex.
type keyUses struct {
	uses       map[string]keyUse
	afterSweep int // how many uses the last sweep has left
	// Too many keys were contested to remember which.
	areAllContested bool
}

type keyUse struct {
	lock        *HeldLock // the latest, or nil
	caller      uint64    // the goroutine that took it, or else the first that tried
	isContested bool
}

func (u keyUse) isUnreleased() bool { return u.lock != nil && u.lock.stage == unreleased }

func (u keyUse) isIdle() bool {
	return u.lock == nil || u.lock.coordinator.held[u.lock.token] != u.lock
}

// note records a call of Lock. lock is nil if the call has failed.
func (k *keyUses) note(key string, caller uint64, lock *HeldLock) {
	use, isKnown := k.uses[key]
	if !isKnown {
		k.sweep()
		use.caller = caller
	}
	use.isContested = use.isContested || use.caller != caller || lock != nil && use.isUnreleased()
	// A caller that was slow to get here must not replace the lock of the next.
	if lock != nil && (use.isIdle() || lock.reason == nil) {
		use.lock, use.caller = lock, caller
	}
	k.uses[key] = use
}

// sweep drops idle keys. It never forgets that one is contested, or will be at its next lock.
func (k *keyUses) sweep() {
	if len(k.uses) < 2*k.afterSweep+idleKeysMax {
		return
	}
	kept := 0
	for key, use := range k.uses {
		if !use.isIdle() {
			continue
		}
		mustKeep := use.isContested || use.isUnreleased()
		if mustKeep && kept < idleKeysMax {
			kept++
			continue
		}
		k.areAllContested = k.areAllContested || mustKeep
		delete(k.uses, key)
	}
	k.afterSweep = len(k.uses)
}

// currentGoroutine returns the number with which a stack trace begins, as in
// "goroutine 7 [running]". Nothing else tells the callers of one key apart.
func currentGoroutine() (number uint64) {
	var buffer [32]byte
	trace := buffer[:runtime.Stack(buffer[:], false)]
	for _, character := range trace[len("goroutine "):] {
		if character < '0' || character > '9' {
			break
		}
		number = 10*number + uint64(character-'0')
	}
	return number
}
