package cachalot

import (
	"time"

	"example.com/cachalot/internal/holder"
)

const drainReportInterval = 2 * time.Second

// DrainError is the error of a Drain that has timed out.
type DrainError struct {
	// Keys has the first key of each lock that was still held, or whose release
	// the cluster had not confirmed, in order.
	Keys []string
}

func (e *DrainError) Error() string {
	return "cachalot: the drain timed out; still held: " + quoteKeys(e.Keys) + ". Their holders have not released them, or the cluster has not confirmed that"
}

// Drain shuts the coordinator down without disturbing the work under its locks.
// It ends each Lead. Waits and new acquires fail with ErrClosed. Held locks
// stay renewed and usable. After the last release, Drain closes the coordinator.
//
// A holder still gets further locks. Its acquire has a context that derives from
// the Context of a held lock, or names that lock in Options.Holding.
//
// At the timeout it closes the coordinator too, which ends the contexts of the
// remaining locks, and returns a *DrainError. Neither Drain nor a later Close
// releases these locks: each stays held until its Release, the end of its
// validity, or the exit of the process.
func (c *Coordinator) Drain(timeout time.Duration) error {
	d, start := c.driver, time.Now()
	defer d.log.flush()
	d.do(func() {
		closeOnce(c.shuttingDown)
		if !d.holder.IsDraining {
			c.refuseOpenAcquires()
			d.holder.Drain()
			d.afterTurn, c.drainDeadline = c.checkDrained, holder.Never
		}
		c.drainDeadline = holder.Min(c.drainDeadline, d.holder.Timers.Now+holder.Min(timeout, holder.Never))
	})
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	c.awaitDrain(timer.C)
	var err error
	d.do(func() {
		if keys := keysOf(append(c.locksInUse(), c.unfinishedLocks()...)); len(keys) > 0 {
			if err = (&DrainError{keys}); !isClosed(c.drainEnded) {
				d.log.printf("%v", err)
			}
		}
		closeOnce(c.drainEnded)
		d.holder.Close()
	})
	if d.hasFailed() {
		return afterPanic(false).of("drain", "")
	}
	if err == nil {
		// A wait that the drain has ended is still being cancelled, or a minimum hold released.
		d.awaitStop(holder.Min(timeout-time.Since(start), c.config.Timeout))
	}
	return err
}

// awaitDrain logs once which releases it waits for, as it must in an outage.
func (c *Coordinator) awaitDrain(timeout <-chan time.Time) {
	ticker := time.NewTicker(drainReportInterval)
	defer ticker.Stop()
	for {
		select {
		case <-c.drainEnded:
			return
		case <-c.driver.failed:
			return
		case <-timeout:
			return
		case <-ticker.C:
		}
		c.driver.do(func() {
			var locks []*HeldLock
			for lock := range c.releasing {
				locks = append(locks, lock)
			}
			if len(locks) > 0 {
				ticker.Stop()
				c.driver.log.printf("cachalot: the drain waits for the cluster to confirm the release of %s", quoteKeys(keysOf(locks)))
			}
		})
	}
}

// checkDrained ends the drain if nothing is held, and no minimum hold ends in time.
// Like the functions below, it needs the driver's mutex.
func (c *Coordinator) checkDrained() {
	if len(c.releasing) > 0 || len(c.leading) > 0 || len(c.acquiring) > 0 {
		return
	}
	for _, lock := range c.held {
		if lock.observeAt(c.driver.holder.Timers.Now) > 0 {
			return
		}
	}
	if !c.driver.holder.PostponesReleaseWithin(c.drainDeadline) {
		closeOnce(c.drainEnded)
	}
}

// unfinishedLocks returns the locks for which a drain waits even if they are not valid.
func (c *Coordinator) unfinishedLocks() (locks []*HeldLock) {
	for _, set := range []map[*HeldLock]bool{c.releasing, c.leading} {
		for lock := range set {
			locks = append(locks, lock)
		}
	}
	return locks
}

func closeOnce(channel chan struct{}) {
	if !isClosed(channel) {
		close(channel)
	}
}

func isClosed(channel <-chan struct{}) bool {
	select {
	case <-channel:
		return true
	default:
		return false
	}
}
