package cachalot

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"example.com/cachalot/internal/holder"
	"example.com/cachalot/internal/wire"
)

const heirBytesMax = 64

// Token is a fencing token. Each grant of a key has a higher one than all
// earlier grants, so a store can reject the writes of a former holder.
type Token int64

func (t Token) String() string { return strconv.FormatInt(int64(t), 10) }

// HeldLock is a granted lock. It is safe for concurrent use.
type HeldLock struct {
	coordinator    *Coordinator
	key            string
	token          Token
	hasMinimumHold bool
	released       chan struct{} // closed when result is final
	term           *term         // nil unless Lead has taken the lock

	// Under the driver's mutex.
	lease  *holder.Lease
	values []string
	reason error
	stage  releaseStage
	result *wire.Reply     // nil if the release came too late
	ctx    context.Context // nil until lossContext is called, which a short lock rarely needs
	cancel func(error)     // ends ctx, if there is one
}

// releaseStage says whether a lock's release has begun, and whether the lock was valid then.
type releaseStage int

const (
	unreleased releaseStage = iota
	releasedInTime
	releasedTooLate
)

func newHeldLock(c *Coordinator, lease *holder.Lease) *HeldLock {
	l := &HeldLock{
		coordinator:    c,
		key:            lease.Name.ExactKey(),
		token:          Token(lease.Name.Token),
		hasMinimumHold: lease.Terms.HoldAtLeast > 0,
		released:       make(chan struct{}),
		lease:          lease,
		cancel:         func(error) {},
		values:         make([]string, 1+len(lease.Claim.Also)),
	}
	copy(l.values, lease.Values)
	c.held[l.token] = l
	if c.driver.onFailure == nil {
		c.driver.onFailure = c.loseAll
	}
	return l
}

// Key returns the first key of the lock.
func (l *HeldLock) Key() string { return l.key }

// Token returns the fencing token.
func (l *HeldLock) Token() Token { return l.token }

// Portable reports whether the lock can outlive its agent. It cannot if it was
// granted before the cluster had enabled portable locks, as in its first moments.
func (l *HeldLock) Portable() bool { return l.lease.IsPortable }

// Value returns the value that the first key had when it was granted, or the
// last that this holder has set.
func (l *HeldLock) Value() string { return l.Values()[0] }

// Values returns that value, followed by those of Options.Also.
func (l *HeldLock) Values() []string {
	l.coordinator.driver.mutex.Lock()
	defer l.coordinator.driver.mutex.Unlock()
	return append([]string(nil), l.values...)
}

// Context returns a context that ends shortly before the lease could, and when
// the lock is revoked, lost or released. Pass it to the work that needs the lock.
// context.Cause returns the same as Err.
//
// For the lock of Lead it returns the context of the work, which may end while
// the lock is still held and Err is nil.
func (l *HeldLock) Context() context.Context {
	if l.term != nil {
		return l.term
	}
	return lockContext{l.lossContext(), l}
}

// lossContext returns a context that ends when reason is set.
func (l *HeldLock) lossContext() context.Context {
	l.coordinator.driver.mutex.Lock()
	defer l.coordinator.driver.mutex.Unlock()
	if l.ctx == nil {
		if l.ctx, l.cancel = withCause(); l.reason != nil {
			l.cancel(l.reason)
		}
	}
	return l.ctx
}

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

func (c lockContext) Value(key any) any {
	if key == (*scopeKey)(c.lock.coordinator) {
		return c.lock
	}
	return c.Context.Value(key)
}

// Err returns nil until the lock's context ends. Then it returns an error that
// matches ErrNotHeld and, if the cause is known, ErrReleased, ErrExpired or
// ErrRevoked.
func (l *HeldLock) Err() error {
	_, reason := l.observe()
	return reason
}

// Remaining returns for how long no other client can be granted the lock. After
// the context has ended, it is the time that is left to stop the work.
func (l *HeldLock) Remaining() time.Duration {
	left, _ := l.observe()
	return left
}

func (l *HeldLock) observe() (time.Duration, error) {
	d := l.coordinator.driver
	d.mutex.Lock()
	defer d.mutex.Unlock()
	return l.observeAt(d.now()), l.reason
}

// observeAt ends what the clock has ended, and returns the remaining validity.
// It needs the driver's mutex, as do onLoss and beginRelease.
func (l *HeldLock) observeAt(now time.Duration) time.Duration {
	if l.reason == nil && now >= l.lease.StopAt() {
		l.coordinator.driver.holder.Leases.Stop(l.lease, holder.Expired, "")
	}
	if l.stage != unreleased || l.lease.IsGone || l.lease.Loss == holder.Released {
		return 0
	}
	return holder.Max(l.lease.ValidUntil()-now, 0)
}

func (l *HeldLock) onLoss() {
	text := wire.Printable(l.lease.LossText)
	switch l.lease.Loss {
	case holder.Released, holder.Closed:
		l.reason = ErrReleased
	case holder.Expired:
		l.reason = ErrExpired
		l.logLoss(l.causeOfExpiry())
	case holder.Revoked:
		l.reason = fmt.Errorf("%w: %s", ErrRevoked, text)
		l.logLoss("it was revoked: " + text)
	default:
		l.reason = fmt.Errorf("%w: %s", ErrNotHeld, text)
		l.logLoss("the agent says that it is not held: " + text)
	}
	l.cancel(l.reason)
	// Close and Drain find it for as long as it may exclude others.
	if l.lease.Loss == holder.Released {
		l.forget()
	} else {
		l.coordinator.driver.holder.Timers.Set(&holder.Timer{}, l.lease.ValidUntil(), l.forget)
	}
}

func (l *HeldLock) causeOfExpiry() string {
	if l.lease.EndsWithMaximumHold() {
		return "it has reached HoldAtMost"
	}
	return "its lease expired without a renewal"
}

func (l *HeldLock) logLoss(cause string) {
	l.coordinator.driver.log.printf("cachalot: lost the lock %q (token %v): %s", l.key, l.token, strings.TrimSuffix(cause, ": "))
}

func (l *HeldLock) forget() {
	delete(l.coordinator.held, l.token)
}

// use runs one of the caller's operations while the lock is held.
func (l *HeldLock) use(ctx context.Context, prepare func(onDone holder.Handler) *holder.Call) (*wire.Reply, *Error) {
	d := l.coordinator.driver
	reply, err := d.call(ctx, func(onDone holder.Handler) *holder.Call {
		if l.observeAt(d.holder.Timers.Now); l.reason == nil {
			return prepare(onDone)
		}
		onDone(wire.Failure(0, "not-held", ""))
		return nil
	})
	if err != nil && err.Reason == ErrNotHeld {
		if reason := l.Err(); reason != nil {
			err.Reason, err.Detail = reason, ""
		}
	}
	return reply, err
}

// Renew extends the lease to ttl from now, and never shortens it. Automatic
// renewals then use that ttl.
func (l *HeldLock) Renew(ctx context.Context, ttl time.Duration) error {
	err := checkTTL(ttl)
	if err == nil {
		_, err = l.use(ctx, func(onDone holder.Handler) *holder.Call {
			return l.coordinator.driver.holder.Renew(l.lease, ttl, onDone)
		})
	}
	if reason := l.Err(); err == nil && reason != nil {
		err = &Error{Reason: reason}
	}
	return err.of("renew", l.key)
}

// SetValue sets the value of the first key, which later holders receive. The
// mode must be Exclusive or ProtectedWrite. Unless stays is true, the value is
// erased when the key has no holder or waiter.
func (l *HeldLock) SetValue(ctx context.Context, value string, stays bool) error {
	return l.SetValueOf(ctx, l.key, value, stays)
}

// SetValueOf is SetValue for any key of the lock.
func (l *HeldLock) SetValueOf(ctx context.Context, key, value string, stays bool) error {
	_, err := l.use(ctx, func(onDone holder.Handler) *holder.Call {
		return l.coordinator.driver.holder.Write(l.lease, key, value, stays, func(reply *wire.Reply) {
			for i := range l.values {
				if reply.IsOK() && (i == 0 && key == l.key || i > 0 && key == l.lease.Claim.Also[i-1].ExactKey()) {
					l.values[i] = value
				}
			}
			onDone(reply)
		})
	})
	return err.of("set the value of", key)
}

// Release ends the lock's context, then releases the lock. It fails with
// ErrNotHeld if the lock was lost before. Later calls return the same result.
// After ErrUnknown the release goes on in the background.
func (l *HeldLock) Release() error {
	_, err := l.release("")
	return err.of("release", l.key)
}

// HandOver releases the lock to the first waiter whose owner or agent has this
// name. It returns false if there was none; the queue is then served as usual.
func (l *HeldLock) HandOver(heir string) (bool, error) {
	if heir == "" || len(heir) > heirBytesMax {
		return false, failure(ErrInvalid, "the successor's name must have 1 to %d bytes", heirBytesMax).of("hand over", l.key)
	}
	hasHeir, err := l.release(heir)
	return hasHeir, err.of("hand over", l.key)
}

func (l *HeldLock) release(heir string) (bool, *Error) {
	d := l.coordinator.driver
	if d.hasFailed() {
		return false, &Error{Reason: l.Err()}
	}
	d.post(func() { l.beginRelease(heir) })
	select {
	case <-l.released:
	case <-d.danger.begun():
		if d.do(func() { l.answerRelease(notAwaited()) }); d.hasFailed() {
			return false, afterPanic(true)
		}
	}
	if l.result == nil {
		return false, &Error{Reason: l.Err()}
	}
	if !l.result.IsOK() {
		return false, toError(l.result)
	}
	return l.result.Token != 0, nil
}

// beginRelease reports whether the lock was still valid when it was released.
func (l *HeldLock) beginRelease(heir string) bool {
	h := l.coordinator.driver.holder
	if l.stage != unreleased {
		return l.stage == releasedInTime
	}
	if l.observeAt(h.Timers.Now) == 0 {
		l.lease.IsGone = l.lease.Loss != holder.Released
		h.Release(l.lease, "", nil)
		l.stage = releasedTooLate
		close(l.released)
		return false
	}
	l.stage = releasedInTime
	l.coordinator.releasing[l] = true
	h.Release(l.lease, heir, func(reply *wire.Reply) {
		delete(l.coordinator.releasing, l)
		l.answerRelease(reply)
	})
	delete(l.coordinator.held, l.token)
	return true
}

// answerRelease sets the result of the release, unless it has one. It needs the driver's mutex.
func (l *HeldLock) answerRelease(reply *wire.Reply) {
	if !isClosed(l.released) {
		l.result = reply
		close(l.released)
	}
}
