package cachalot

import (
	"strconv"
	"strings"

	"example.com/cachalot/internal/holder"
	"example.com/cachalot/internal/wire"
)

// This file decides which acquires a drain serves. Its functions need the driver's mutex.

// scopeKey is the key under which the context of a lock has that lock.
type scopeKey Coordinator

func draining() *wire.Reply {
	return wire.Failure(0, "closed", "it is draining, and grants further locks only to a holder: "+
		"pass the context of a held lock, or name that lock in Options.Holding")
}

// beginAcquire starts an acquire whose context derives from that of within, which may be nil.
func (c *Coordinator) beginAcquire(a *holder.Acquisition, within *HeldLock) {
	if c.driver.holder.IsDraining && !c.comesFromHolder(a, within) {
		a.OnDone(draining())
		return
	}
	c.acquiring[a] = within
	c.driver.holder.Acquire(a)
}

// refuseOpenAcquires ends those that do not come from a holder.
func (c *Coordinator) refuseOpenAcquires() {
	for a, within := range c.acquiring {
		if c.comesFromHolder(a, within) {
			continue
		}
		onDone := a.OnDone
		a.OnDone = func(abandoned *wire.Reply) {
			refusal := draining()
			refusal.Effect = abandoned.Effect
			onDone(refusal)
		}
		a.Abandon()
	}
}

// comesFromHolder is false for each campaign and adoption, which would begin new work.
func (c *Coordinator) comesFromHolder(a *holder.Acquisition, within *HeldLock) bool {
	if a.Predecessor != nil || strings.HasPrefix(a.Claim.ExactKey(), electionPrefix) {
		return false
	}
	for _, text := range a.Claim.Holding {
		if token, _ := strconv.ParseInt(text, 10, 64); c.isHeld(c.held[Token(token)]) {
			return true
		}
	}
	return c.isHeld(within)
}

func (c *Coordinator) isHeld(lock *HeldLock) bool {
	return lock != nil && lock.observeAt(c.driver.holder.Timers.Now) > 0 && lock.reason == nil
}
