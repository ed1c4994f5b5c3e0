package cachalot

import (
	"context"
	"os"
	"time"

	"example.com/cachalot/internal/holder"
)

const (
	overrunExitCode  = 70 // EX_SOFTWARE of sysexits.h
	overrunMarginMax = time.Second
	// The exit waits for its log line for a quarter of the margin, but at most this.
	overrunLogTimeoutMax = 100 * time.Millisecond
)

// term is one leadership of Lead, and the context of its work. Like lockContext,
// it reads the clock when it is asked, because a timer may be late.
type term struct {
	context.Context
	cancel    context.CancelFunc
	parent    context.Context
	lock      *HeldLock
	onOverrun func() // may be nil
	returned  chan struct{}

	// Under the driver's mutex.
	trouble    string // as in termStatus
	isInDanger bool   // the driver's danger counts this term
}

// termStatus is a term at one instant.
type termStatus struct {
	trouble               string // "was in danger" or "was lost", for good; otherwise empty
	isReleased            bool   // the work has resigned by itself
	now                   time.Duration
	untilDanger, untilEnd time.Duration
	margin                time.Duration // the work must return this long before the end
}

func newTerm(parent context.Context, lock *HeldLock, onOverrun func()) *term {
	t := &term{parent: parent, lock: lock, onOverrun: onOverrun, returned: make(chan struct{})}
	t.Context, t.cancel = context.WithCancel(parent)
	lock.term = t
	c := lock.coordinator
	c.driver.do(func() { c.leading[lock] = true })
	return t
}

func (t *term) Done() <-chan struct{} {
	t.check()
	return t.Context.Done()
}

func (t *term) Err() error {
	t.check()
	return t.Context.Err()
}

func (t *term) Value(key any) any {
	return lockContext{t.Context, t.lock}.Value(key)
}

// check ends the context if the work must stop.
func (t *term) check() termStatus {
	status := t.observe()
	// Outside the driver's mutex, because cancel asks the parent, which may be a lock's context.
	if status.trouble != "" || status.isReleased || isClosed(t.lock.coordinator.shuttingDown) {
		t.cancel()
	}
	return status
}

// observe needs no turn of the driver, so it works after the driver has failed.
func (t *term) observe() termStatus {
	d, lease := t.lock.coordinator.driver, t.lock.lease
	d.mutex.Lock()
	defer d.mutex.Unlock()
	now := d.now()
	left, confirmation := lease.ValidUntil()-now, lease.Confirmation
	switch {
	case t.lock.reason == ErrReleased:
	case t.lock.reason != nil || left <= 0:
		t.trouble = "was lost"
	case left <= confirmation/3:
		t.trouble = "was in danger"
	}
	margin := holder.Min(confirmation/10, overrunMarginMax)
	// A revoked lock runs out although the cluster answers, so calls wait as usual.
	t.setInDanger(margin < left && left <= confirmation/3 && t.lock.reason == nil && !isClosed(t.returned))
	return termStatus{
		trouble: t.trouble, isReleased: t.lock.reason == ErrReleased, now: now,
		untilDanger: left - confirmation/3, untilEnd: left, margin: margin,
	}
}

// setInDanger needs the driver's mutex.
func (t *term) setInDanger(isInDanger bool) {
	danger := &t.lock.coordinator.driver.danger
	switch {
	case isInDanger && !t.isInDanger:
		danger.enter()
	case !isInDanger && t.isInDanger:
		danger.leave()
	}
	t.isInDanger = isInDanger
}

// watch is the watchdog, started at wakeAt. It ends the context in time, and then
// the process if the work overruns.
func (t *term) watch(wakeAt time.Duration) {
	lost, shuttingDown := t.lock.lossContext().Done(), t.lock.coordinator.shuttingDown
	for wasPaused := false; ; {
		status := t.check()
		// If it has overslept since the leadership was last safe, so has the work.
		wasPaused = wasPaused && status.untilDanger <= 0 || status.now-wakeAt > status.margin
		if status.isReleased || isClosed(t.returned) {
			return
		}
		pause := status.untilEnd - status.margin
		if pause <= 0 {
			t.overrun(status, wasPaused)
			return
		}
		if status.untilDanger > 0 {
			pause = status.untilDanger
		}
		pause = holder.Min(pause, suspendPoll)
		wakeAt = status.now + pause
		timer := time.NewTimer(pause)
		select {
		case <-timer.C:
		case <-t.returned:
		case <-lost:
			lost = nil
		case <-shuttingDown:
			shuttingDown = nil
		}
		timer.Stop()
	}
}

func (t *term) overrun(status termStatus, wasPaused bool) {
	reaction := "ending the process"
	if t.onOverrun != nil {
		reaction = "calling OnOverrun"
	}
	advice := "Make the work return when its context ends, or use a longer TTL"
	if wasPaused {
		advice = "The process was paused or got no CPU time; use a longer TTL if that is normal"
	}
	// This line must not wait behind others in the logger's queue.
	logged := make(chan struct{})
	go func() {
		defer close(logged)
		t.lock.coordinator.driver.log.logf("cachalot: the work for %q has not returned, and another leader may start; %s. %s",
			t.lock.key, reaction, advice)
	}()
	awaitClosed(logged, holder.Min(status.margin/4, overrunLogTimeoutMax))
	if t.onOverrun == nil {
		os.Exit(overrunExitCode)
	}
	t.onOverrun()
}

// resign stops the watchdog and releases the lock.
func (t *term) resign() {
	close(t.returned)
	t.cancel()
	c := t.lock.coordinator
	c.driver.do(func() { t.setInDanger(false) })
	if _, err := t.lock.release(""); err != nil && err.Unknown {
		c.driver.log.printf("%v", err.of("resign", t.lock.key))
	}
	c.driver.do(func() { delete(c.leading, t.lock) })
}
