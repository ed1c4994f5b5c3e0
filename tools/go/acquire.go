package cachalot

import (
	"context"
	"time"

	"example.com/cachalot/internal/holder"
	"example.com/cachalot/internal/wire"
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
	ttlMin = 100 * time.Millisecond
	ttlMax = 24 * time.Hour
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
	// HoldAtLeast keeps the lock from others for so long after its grant, even if
	// it is released or this process ends.
	HoldAtLeast time.Duration
	// HoldAtMost lets the lock expire so long after its grant, even if its holder
	// hangs. It must not be below the ttl or HoldAtLeast. Zero is no limit.
	HoldAtMost time.Duration
}

// HoldOptions are the settings of AdoptWith and CampaignWith. Every field is optional.
type HoldOptions struct {
	// HoldAtMost is as in Options.
	HoldAtMost time.Duration
}

func (o *HoldOptions) holdAtMost() time.Duration {
	if o == nil {
		return 0
	}
	return o.HoldAtMost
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
// After an error that matches ErrUnknown, the request is cancelled in the
// background.
func (c *Coordinator) Acquire(ctx context.Context, key string, ttl time.Duration, options *Options) (*HeldLock, error) {
	if options == nil {
		options = &Options{}
	}
	a := &holder.Acquisition{
		Claim: options.claim(key, c.config.Owner),
		Terms: holder.Terms{TTL: ttl, Renews: !options.NoRenew, HoldAtLeast: options.HoldAtLeast, HoldAtMost: options.HoldAtMost},
		Wait:  holder.Max(options.Wait, 0),
	}
	if options.Wait == 0 {
		a.Wait = holder.Never
	}
	lock, err := c.acquire(ctx, a)
	return lock, err.of("acquire", key)
}

func (o *Options) claim(key, owner string) wire.Claim {
	claim := wire.Claim{Name: wire.NameOf(key, 0)}
	claim.Demand = wire.Demand{Mode: string(o.Mode), Permits: o.Permits, Takes: o.Takes}
	if o.Owner != "" {
		owner = o.Owner
	}
	claim.Owner, claim.OwnerBase64 = wire.Split(owner)
	for _, other := range o.Also {
		demand := wire.Demand{Mode: string(other.Mode), Permits: other.Permits, Takes: other.Takes}
		claim.Also = append(claim.Also, wire.Key{Name: wire.NameOf(other.Name, 0), Demand: demand})
	}
	for _, token := range o.Holding {
		claim.Holding = append(claim.Holding, token.String())
	}
	if o.Delay != 0 {
		claim.Delay = wire.Duration(o.Delay)
	}
	return claim
}

func checkTTL(ttl time.Duration) *Error {
	if ttl < ttlMin || ttl > ttlMax {
		return failure(ErrInvalid, "the ttl is %v; it must be from %v to %v", ttl, ttlMin, ttlMax)
	}
	return nil
}

func (c *Coordinator) acquire(ctx context.Context, a *holder.Acquisition) (*HeldLock, *Error) {
	switch err, hold, limit := checkTTL(a.Terms.TTL), a.Terms.HoldAtLeast, a.Terms.HoldAtMost; {
	case c.invalid != nil:
		return nil, c.invalid
	case err != nil:
		return nil, err
	case hold < 0 || hold > ttlMax:
		return nil, failure(ErrInvalid, "HoldAtLeast is %v; it must be from 0 to %v", hold, ttlMax)
	case limit != 0 && !a.Terms.Renews:
		return nil, failure(ErrInvalid, "HoldAtMost limits renewals, so it cannot be used with NoRenew")
	case limit != 0 && limit < holder.Max(a.Terms.TTL, hold):
		return nil, failure(ErrInvalid, "HoldAtMost is %v; it must not be below the ttl (%v) or HoldAtLeast (%v)", limit, a.Terms.TTL, hold)
	case c.driver.hasFailed():
		return nil, afterPanic(false)
	case ctx.Err() != nil:
		return nil, &Error{Reason: ctx.Err()}
	}
	var lock *HeldLock
	replies := newReplies()
	a.OnDone = func(reply *wire.Reply) {
		delete(c.acquiring, a)
		if reply.IsOK() {
			lock = newHeldLock(c, a.Lease)
		}
		replies.put(reply)
	}
	a.OnLoss = func() { lock.onLoss() }
	within, _ := ctx.Value((*scopeKey)(c)).(*HeldLock)
	c.driver.post(func() { c.beginAcquire(a, within) })
	if _, err := c.driver.await(ctx, replies, a.Abandon); err != nil {
		return nil, err
	}
	return lock, nil
}
