package cachalot

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"time"

	"example.com/cachalot/internal/boottime"
)

// Mode says which other holders a lock admits. The modes are those of the VMS
// and Linux lock managers.
type Mode string

// The zero Mode is Exclusive.
const (
	Exclusive       Mode = "exclusive"
	ProtectedWrite  Mode = "protected-write"
	Shared          Mode = "shared"
	ConcurrentWrite Mode = "concurrent-write"
	ConcurrentRead  Mode = "concurrent-read"
	Null            Mode = "null"
)

// NoWait, as Options.Wait, makes Acquire fail with ErrHeld instead of waiting.
const NoWait time.Duration = -1

const (
	forever = 100 * 365 * 24 * time.Hour
	waitMax = 7 * 24 * time.Hour // of one request
)

// Options are the settings of one Acquire. Every field is optional.
type Options struct {
	// Wait limits the time in the queue, after which Acquire fails with
	// ErrTimedOut. Zero waits until the context ends.
	Wait time.Duration
	// NoRenew lets the lease expire unless HeldLock.Renew extends it.
	NoRenew bool
	// Owner replaces Config.Owner.
	Owner string
	Mode  Mode
	// Permits makes the lock a semaphore, of which this client acquires Takes
	// (by default one).
	Permits, Takes int
	// Also names more keys, which are granted atomically with the first, under
	// one token and one lease.
	Also []Key
	// Holding lists locks of the caller. They do not block this request, and
	// deadlock detection considers them.
	Holding []Token
	// Delay postpones the next grant if this lock is lost rather than released.
	Delay time.Duration
}

// Key is an additional key of a request. Its other fields are as in Options.
type Key struct {
	Name           string
	Mode           Mode
	Permits, Takes int
}

// Acquire waits for key in a fair queue and returns the lock, whose lease of ttl
// is renewed until Release. ctx limits only the wait. options may be nil.
//
// After an error that matches ErrUnknown, the lock may stay taken until its
// lease expires.
func (c *Coordinator) Acquire(ctx context.Context, key string, ttl time.Duration, options *Options) (*HeldLock, error) {
	a := acquisition{coordinator: c, key: key, ttl: ttl}
	if options != nil {
		a.Options = *options
	}
	if a.Owner == "" {
		a.Owner = c.config.Owner
	}
	wait := shortest(longest(a.Wait, 0), forever)
	if a.Wait == 0 {
		wait = forever
	}
	a.waitEnd = boottime.Now() + wait

	var lock *HeldLock
	err := c.run(ctx, wait+shortest(c.config.Timeout, forever), func(ctx context.Context) (err *Error) {
		for {
			lock, err = a.acquire(ctx)
			if lock != nil || !a.again {
				return err
			}
		}
	})
	return lock, err.of("acquire", key)
}

// acquisition is the state of one call of Acquire.
type acquisition struct {
	Options
	coordinator *Coordinator
	key         string
	ttl         time.Duration
	waitEnd     time.Duration // boot time
	again       bool          // acquire has failed, but a new request may succeed
}

func (a *acquisition) body(idempotencyKey string) object {
	body := object{
		"ttl":             milliseconds(a.ttl),
		"wait":            milliseconds(shortest(longest(a.waitEnd-boottime.Now(), 0), waitMax)),
		"idempotency_key": idempotencyKey,
	}.withText("key", a.key).withText("owner", a.Owner).withDemand(a.Mode, a.Permits, a.Takes)
	if len(a.Also) > 0 {
		also := make([]object, len(a.Also))
		for i, key := range a.Also {
			also[i] = object{}.withText("key", key.Name).withDemand(key.Mode, key.Permits, key.Takes)
		}
		body["also"] = also
	}
	if len(a.Holding) > 0 {
		holding := make([]string, len(a.Holding))
		for i, token := range a.Holding {
			holding[i] = token.String()
		}
		body["holding"] = holding
	}
	if a.Delay != 0 {
		body["delay"] = milliseconds(a.Delay)
	}
	return body
}

// acquire makes one request, and repeats it under the same idempotency key
// until it has an answer.
func (a *acquisition) acquire(ctx context.Context) (*HeldLock, *Error) {
	a.again = false
	var random [16]byte
	if _, err := rand.Read(random[:]); err != nil {
		return nil, failure(ErrUnavailable, "%v", err)
	}
	link := a.coordinator.newLink()
	began := boottime.Now()
	var grant *reply
	unanswered := false // an agent may still act on an attempt
	err := link.retry(ctx, func() (err *Error) {
		grant, err = a.attempt(ctx, link, a.body(hex.EncodeToString(random[:])))
		unanswered = unanswered || link.current() != nil && link.current().pending != ""
		return err
	})
	if err != nil {
		if err.Reason == ErrHeld || err.Reason == ErrTimedOut {
			// A repeated request would have received an earlier attempt's grant.
			err.Unknown = unanswered
			if a.Wait >= 0 && err.Reason == ErrHeld && boottime.Now() >= a.waitEnd {
				err.Reason = ErrTimedOut
			}
			a.again = err.Reason == ErrTimedOut && a.waitEnd-began > waitMax && ctx.Err() == nil
		}
		a.abandon(link, err.Unknown || unanswered)
		return nil, err
	}

	lock := newHeldLock(a, link, grant, began)
	if err = lock.begin(ctx); err == nil {
		return lock, nil
	}
	if errors.Is(err, ErrNotHeld) {
		// The grant ended before it could be used, for example in a suspend.
		a.again = boottime.Now() < a.waitEnd && ctx.Err() == nil
		return nil, failure(ErrUnavailable, "the grant ended before it could be used: %v", err.Reason)
	}
	err.Unknown = true
	return nil, err
}

// attempt waits at the agent in use for as long as that agent seems to work.
func (a *acquisition) attempt(ctx context.Context, link *link, body object) (*reply, *Error) {
	connecting, cancel := context.WithTimeout(ctx, attemptTimeout)
	c, err := link.start(connecting, pathAcquire, body)
	cancel()
	if err != nil {
		return nil, err
	}
	if len(link.connections) == 1 {
		return c.receive(ctx)
	}
	for {
		waiting, cancel := context.WithTimeout(ctx, probeInterval)
		grant, err := c.receive(waiting)
		cancel()
		if c.pending == "" || ctx.Err() != nil {
			return grant, err
		}
		if link.agent().seemsDown(ctx, a.coordinator) && len(c.answers) == 0 {
			return nil, err
		}
	}
}

// abandon closes the link of a failed request. A grant may have crossed the
// withdrawal; over TLS only a release frees it before its lease expires.
func (a *acquisition) abandon(link *link, mayBeGranted bool) {
	c := link.current()
	if c == nil || c.pending == "" || link.agent().isLocal() {
		link.close(!mayBeGranted)
		return
	}
	c.withdraw()
	a.coordinator.busy.Add(1)
	go func() {
		defer a.coordinator.busy.Done()
		ctx, cancel := context.WithTimeout(context.Background(), attemptTimeout)
		defer cancel()
		grant, _ := c.receive(ctx)
		link.drop()
		if grant != nil {
			body := object{"token": grant.Token.String()}.withText("key", a.key)
			_, _ = link.call(context.Background(), attemptTimeout, pathRelease, body)
		}
		link.close(false)
	}()
}
