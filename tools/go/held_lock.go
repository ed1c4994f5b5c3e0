package cachalot

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"example.com/cachalot/internal/boottime"
)

const (
	checkInterval = time.Second
	leaseMin      = 100 * time.Millisecond
	// A lock's context ends a tenth of its validity early, but at most this.
	marginMax = time.Second
)

// Token is a fencing token. Each grant of a key has a higher one than all
// earlier grants, so a store can reject the writes of a former holder.
type Token int64

func (t Token) String() string { return strconv.FormatInt(int64(t), 10) }

// HeldLock is a granted lock. It is safe for concurrent use.
type HeldLock struct {
	coordinator *Coordinator
	key         string
	token       Token
	values      []string
	autoRenew   bool
	portable    bool

	ctx    context.Context // ends when reason is set
	cancel context.CancelFunc
	over   context.Context // ends when validUntil has passed
	finish context.CancelFunc
	wake   chan struct{} // makes keep look at its schedule again
	done   chan struct{} // closed when the release has ended
	result *Error        // of the release; set before done is closed

	turn     chan struct{} // a semaphore for the following fields
	link     *link
	attached *connection // on which the lock was last granted or renewed
	ttl      time.Duration
	renewAt  time.Duration // boot time, like all instants here

	mutex      sync.Mutex
	validUntil time.Duration // no other client has the lock before this
	leaseEnd   time.Duration // without autoRenew: the end that the caller asked for
	margin     time.Duration
	timer      *time.Timer // nil until the lock is handed to the caller
	reason     error
	disowned   bool // an agent has answered that the lock is not held
	released   bool // by the caller, while it was valid
}

func newHeldLock(a *acquisition, link *link, grant *reply, began time.Duration) *HeldLock {
	l := &HeldLock{
		coordinator: a.coordinator,
		key:         a.key,
		token:       grant.Token,
		values:      make([]string, 1+len(a.Also)),
		autoRenew:   !a.NoRenew,
		portable:    grant.Portable,
		wake:        make(chan struct{}, 1),
		done:        make(chan struct{}),
		turn:        make(chan struct{}, 1),
		link:        link,
		attached:    link.current(),
		ttl:         a.ttl,
		renewAt:     began + a.ttl/3,
		leaseEnd:    boottime.Now() + a.ttl,
	}
	copy(l.values, grant.values())
	l.ctx, l.cancel = context.WithCancel(context.Background())
	l.over, l.finish = context.WithCancel(context.Background())
	link.onLate, link.pinned = l.absorb, !l.portable
	l.absorb(grant)
	return l
}

// Key returns the first key of the lock.
func (l *HeldLock) Key() string { return l.key }

// Token returns the fencing token.
func (l *HeldLock) Token() Token { return l.token }

// Portable reports whether the lock can outlive its agent. It cannot if it was
// granted in a cluster with members of 0.9.0, or in a new one's first moments.
func (l *HeldLock) Portable() bool { return l.portable }

// Value returns the value that the first key had when it was granted.
func (l *HeldLock) Value() string { return l.values[0] }

// Values returns that value, followed by those of Options.Also.
func (l *HeldLock) Values() []string { return append([]string(nil), l.values...) }

// Context returns a context that ends shortly before the lease could, and when
// the lock is revoked, lost or released. Pass it to the work that needs the lock.
func (l *HeldLock) Context() context.Context { return lockContext{l.ctx, l} }

// lockContext reads the clock when it is asked, because a timer may be late.
type lockContext struct {
	context.Context
	lock *HeldLock
}

func (c lockContext) Done() <-chan struct{} {
	c.lock.Remaining()
	return c.Context.Done()
}

func (c lockContext) Err() error {
	c.lock.Remaining()
	return c.Context.Err()
}

// Err returns nil until the lock's context ends. Then it returns an error that
// matches ErrNotHeld and, if the cause is known, ErrReleased, ErrExpired or
// ErrRevoked.
func (l *HeldLock) Err() error {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.observe()
	return l.reason
}

// Remaining returns for how long no other client can be granted the lock. After
// the context has ended, it is the time that is left to stop the work.
func (l *HeldLock) Remaining() time.Duration {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if left := l.observe(); !l.disowned {
		return left
	}
	return 0
}

// Renew extends the lease to ttl from now, and never shortens it. Automatic
// renewals then use that ttl.
func (l *HeldLock) Renew(ctx context.Context, ttl time.Duration) error {
	return l.use(ctx, func(ctx context.Context) *Error {
		return l.renew(ctx, ttl, true)
	}).of("renew", l.key)
}

// SetValue sets the value of the first key, which later holders receive. The
// mode must be Exclusive or ProtectedWrite. Unless stays is true, the value is
// erased when the key has no holder or waiter.
func (l *HeldLock) SetValue(ctx context.Context, value string, stays bool) error {
	var unknown *Error
	err := l.use(ctx, func(ctx context.Context) *Error {
		if err := l.refresh(ctx); err != nil {
			err.Unknown = false
			return err
		}
		body := l.body().withText("value", value)
		body["stays"] = stays
		_, err := l.ask(ctx, pathValue, body)
		if err != nil && err.Unknown {
			// No retry: after one, this attempt could still overwrite a newer value.
			unknown = err
			return nil
		}
		return err
	})
	if unknown != nil {
		err = unknown
	}
	return err.of("set the value of", l.key)
}

// Release ends the lock's context, then releases the lock. It fails with
// ErrNotHeld if the lock was lost before. Later calls return the same result.
func (l *HeldLock) Release() error {
	if !l.beginRelease() {
		return (&Error{Reason: l.Err()}).of("release", l.key)
	}
	<-l.done
	return l.result.of("release", l.key)
}

// beginRelease reports whether the lock was still valid when it was released.
func (l *HeldLock) beginRelease() bool {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.observe() > 0 {
		l.released = !l.disowned
		l.invalidate(ErrReleased)
	}
	return l.released
}

// The following four methods need the mutex.

// observe ends what the clock has ended, and returns the remaining validity.
func (l *HeldLock) observe() time.Duration {
	left := longest(l.validUntil-boottime.Now(), 0)
	if l.timer != nil && left == 0 {
		l.invalidate(ErrExpired)
	} else if l.timer != nil && left <= l.margin {
		l.end(ErrExpired)
	}
	return left
}

// end tells the holder to stop. The validity is never extended afterwards.
func (l *HeldLock) end(reason error) {
	if l.reason == nil {
		l.reason = reason
		l.cancel()
	}
}

func (l *HeldLock) invalidate(reason error) {
	l.validUntil = 0
	l.end(reason)
	l.finish()
}

func (l *HeldLock) setTimer() {
	switch left := l.observe(); {
	case l.timer == nil:
	case left == 0:
		l.timer.Stop()
	case l.reason == nil:
		l.timer.Reset(left - l.margin)
	default:
		l.timer.Reset(left)
	}
}

// onClock is called by the timer, and after a suspend.
func (l *HeldLock) onClock() {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.setTimer()
	l.reschedule()
}

func (l *HeldLock) reschedule() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// usable returns the time until the context ends.
func (l *HeldLock) usable() time.Duration {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.observe() - l.margin
}

// absorb takes the promise of a reply. It counts from before the request was
// sent, less 0.1 % for the rates of the clocks.
func (l *HeldLock) absorb(r *reply) {
	if r.path == pathAcquire && r.Token != l.token {
		return // a parked attempt's own grant, which ends with its connection
	}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.observe(); l.reason != nil {
		return
	}
	if r.MustRelease != nil {
		l.end(fmt.Errorf("%w: %s", ErrRevoked, r.MustRelease.Text))
	} else {
		valid := time.Duration(r.ValidMs) * time.Millisecond
		until := r.sent + valid - valid/1000
		if !l.autoRenew {
			until = shortest(until, l.leaseEnd)
		}
		l.validUntil = longest(l.validUntil, until)
		l.margin = longest(l.margin, shortest(shortest(valid, l.ttl)/10, marginMax))
	}
	l.setTimer()
}

func (l *HeldLock) body() object {
	return object{"token": l.token.String()}.withText("key", l.key)
}

// ask makes one attempt, which leaves time to try other agents.
func (l *HeldLock) ask(ctx context.Context, path string, body object) (*reply, *Error) {
	timeout := l.link.patience
	if path == pathValue {
		timeout = l.coordinator.config.Timeout // it is not repeated
	}
	if usable := l.usable(); usable > 0 {
		timeout = shortest(timeout, longest(usable/3, pauseMin))
	}
	r, err := l.link.call(ctx, timeout, path, body)
	if err != nil && err.Reason == ErrNotHeld {
		l.mutex.Lock()
		defer l.mutex.Unlock()
		// A revoked lock gets this answer while it still excludes others. So it
		// is not released before its holder is done or earlier promises end.
		l.observe()
		l.disowned = true
		l.end(fmt.Errorf("%w: %s", ErrNotHeld, err.Detail))
		l.setTimer()
	}
	return r, err
}

// renew also moves the lock to the agent and the connection in use. With isNew,
// ttl is the caller's new lease.
func (l *HeldLock) renew(ctx context.Context, ttl time.Duration, isNew bool) *Error {
	body := l.body()
	body["ttl"] = milliseconds(ttl)
	r, err := l.ask(ctx, pathRenew, body)
	if err != nil {
		return err
	}
	if isNew {
		l.ttl = ttl
		l.mutex.Lock()
		l.leaseEnd = longest(l.leaseEnd, r.sent+ttl)
		l.margin = shortest(l.margin, ttl/10)
		l.mutex.Unlock()
	}
	l.attached, l.renewAt = l.link.current(), r.sent+l.ttl/3
	l.absorb(r)
	return l.endedError()
}

func (l *HeldLock) endedError() *Error {
	if reason := l.Err(); reason != nil {
		return &Error{Reason: reason}
	}
	return nil
}

// refresh checks the lock at the agent in use, and renews it if that is due or
// the agent does not have it. Only a check reports a revocation.
func (l *HeldLock) refresh(ctx context.Context) *Error {
	if c := l.link.current(); c == l.attached && c != nil && !c.hasEnded() {
		r, err := l.ask(ctx, pathCheck, l.body())
		if err == nil {
			l.absorb(r)
		}
		if ended := l.endedError(); ended != nil {
			return ended
		}
		if err != nil && c.pending != "" {
			return err
		}
		isDue := l.autoRenew && boottime.Now() >= l.renewAt
		if err == nil && !isDue && l.link.current() == c {
			return nil
		}
	}
	if l.autoRenew {
		return l.renew(ctx, l.ttl, false)
	}
	// Moving a lock must not prolong it.
	return l.renew(ctx, longest(l.leaseEnd-boottime.Now(), leaseMin), false)
}

// use retries one of the caller's operations while the lock is held.
func (l *HeldLock) use(ctx context.Context, attempt func(context.Context) *Error) *Error {
	if err := l.endedError(); err != nil {
		return err
	}
	err := l.coordinator.run(ctx, l.coordinator.config.Timeout, func(ctx context.Context) *Error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		go cancelAt(ctx, cancel, l.ctx.Done())
		select {
		case l.turn <- struct{}{}:
			defer l.reschedule()
			defer func() { <-l.turn }()
		case <-ctx.Done():
			return failure(ErrUnavailable, "no agent has answered")
		}
		if err := l.endedError(); err != nil {
			return err
		}
		return l.link.retry(ctx, func() *Error { return attempt(ctx) })
	})
	if reason := l.Err(); err != nil && reason != nil {
		err.Reason, err.Detail = reason, ""
	}
	return err
}

// begin starts to keep the lock. After a long wait, little may be left of the
// grant's promise, so it first gets a new one. On failure it releases the lock.
func (l *HeldLock) begin(ctx context.Context) (err *Error) {
	c := l.coordinator
	if l.usable() < shortest(l.ttl/2, 2*checkInterval) {
		ctx, cancel := context.WithTimeout(ctx, c.config.Timeout)
		defer cancel()
		err = l.link.retry(ctx, func() *Error {
			if !l.autoRenew && l.leaseEnd-boottime.Now() <= l.margin {
				return &Error{Reason: ErrExpired}
			}
			if err := l.refresh(ctx); err != nil || l.usable() > 0 {
				return err
			}
			return failure(ErrUnavailable, "the agent cannot confirm the lock")
		})
	}
	l.mutex.Lock()
	l.timer = time.AfterFunc(forever, l.onClock)
	l.setTimer()
	l.mutex.Unlock()
	if err == nil {
		err = l.endedError()
	}
	if err == nil && !c.register(l) {
		err = &Error{Reason: ErrClosed}
	}
	if err != nil {
		l.mutex.Lock()
		l.released = true // it was never used, so Options.Delay does not apply
		l.invalidate(ErrReleased)
		l.mutex.Unlock()
	}
	c.busy.Add(1)
	go l.keep()
	return err
}

// keep is the lock's goroutine. It maintains the lock until the context ends,
// and releases it when the holder is done or the validity is over.
func (l *HeldLock) keep() {
	defer l.coordinator.busy.Done()
	for checked := boottime.Now(); l.ctx.Err() == nil; {
		l.turn <- struct{}{}
		pause, broken := l.schedule(checked)
		if pause <= 0 {
			err := l.link.retry(l.ctx, func() *Error { return l.refresh(l.ctx) })
			if err != nil {
				l.link.advance() // another agent's access rules may differ
			}
			checked = boottime.Now()
			pause, broken = pauseMin, nil
			if err != nil {
				pause = shortest(pauseMax, longest(l.usable()/3, pauseMin))
			}
		}
		<-l.turn
		timer := time.NewTimer(pause)
		select {
		case <-timer.C:
		case <-broken:
		case <-l.wake:
		case <-l.ctx.Done():
		}
		timer.Stop()
	}
	<-l.over.Done()
	l.timer.Stop()
	l.turn <- struct{}{} // for good
	l.result = l.release()
	l.coordinator.forget(l)
	close(l.done)
}

// schedule returns the time until the next refresh, and a channel that is
// closed if the lock's connection breaks before then.
func (l *HeldLock) schedule(checked time.Duration) (time.Duration, <-chan struct{}) {
	if l.attached != l.link.current() || l.attached.hasEnded() {
		return 0, nil
	}
	now := boottime.Now()
	next := checked + shortest(checkInterval, longest((now+l.usable()-checked)/3, pauseMin))
	if l.autoRenew {
		next = shortest(next, l.renewAt)
	}
	return next - now, l.attached.ended
}

func (l *HeldLock) release() *Error {
	l.mutex.Lock()
	released := l.released
	l.mutex.Unlock()
	body := l.body()
	if !released {
		body["lost"] = true
	}
	ctx, cancel := context.WithTimeout(context.Background(), l.coordinator.config.Timeout)
	defer cancel()
	err := l.link.retry(ctx, func() *Error {
		_, err := l.link.call(ctx, l.link.patience, pathRelease, body)
		return err
	})
	if err != nil && err.Reason == ErrNotHeld && (err.Unknown || errors.Is(l.Err(), ErrRevoked)) {
		err = nil // an earlier attempt, or the revocation, has released it
	}
	l.link.close(err == nil)
	return err
}
