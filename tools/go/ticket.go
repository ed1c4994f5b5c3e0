package cachalot

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"strings"
	"time"

	"example.com/cachalot/internal/holder"
	"example.com/cachalot/internal/wire"
)

const ticketPrefix = "cachalot1."

// ticket is a detached lock, in the format of contract.md, section 7.
type ticket struct {
	wire.Claim
	wire.Who
}

// Detach ends the lock's context, but keeps the lock held for ttl, even if this
// process exits. Another process passes the result to Adopt. After an error the
// lock is released, unless the error matches ErrInvalid and the context goes on.
func (l *HeldLock) Detach(ttl time.Duration) (string, error) {
	err := checkTTL(ttl)
	if l.lease.Claim.Permits > 0 || l.hasMinimumHold {
		err = failure(ErrInvalid, "neither permits nor a lock with HoldAtLeast can be detached")
	}
	if err == nil {
		d := l.coordinator.driver
		// A detachment that succeeds after its caller has left yields no ticket.
		var isDetached, hasFailed bool
		releaseOrphan := func() {
			if isDetached && hasFailed {
				d.holder.ReleaseDetached(l.lease)
			}
		}
		_, err = l.use(untilDanger, func(onDone holder.Handler) *holder.Call {
			l.coordinator.releasing[l] = true
			d.holder.Detach(l.lease, ttl, func(reply *wire.Reply) {
				delete(l.coordinator.releasing, l)
				isDetached = reply.IsOK()
				releaseOrphan()
				onDone(reply)
			})
			return nil
		})
		d.do(func() {
			l.beginRelease("") // in case it was lost before
			hasFailed = err != nil
			releaseOrphan()
		})
	}
	if err != nil {
		return "", err.of("detach", l.key)
	}
	fields := ticket{*l.lease.Claim, l.lease.Who}
	fields.Name, fields.Holding = l.lease.Name, nil
	text, _ := json.Marshal(fields) // strings, numbers and lists cannot fail
	return ticketPrefix + base64.RawURLEncoding.EncodeToString(text), nil
}

// Adopt takes over the lock for which Detach returned text, ahead of all waiters
// and under a new token, and renews it until Release. A ticket works once; after
// that Adopt fails with ErrNotHeld or ErrHeld. After any other error, also one that
// matches ErrUnknown, the ticket becomes valid again in the background, and the
// call can be repeated.
func (c *Coordinator) Adopt(ctx context.Context, text string, ttl time.Duration) (*HeldLock, error) {
	return c.AdoptWith(ctx, text, ttl, nil)
}

// AdoptWith is Adopt with options, which may be nil.
func (c *Coordinator) AdoptWith(ctx context.Context, text string, ttl time.Duration, options *HoldOptions) (*HeldLock, error) {
	var fields ticket
	text = strings.TrimSpace(text)
	decoded, err := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(text, ticketPrefix))
	if err != nil || !strings.HasPrefix(text, ticketPrefix) || json.Unmarshal(decoded, &fields) != nil || fields.Token <= 0 {
		return nil, failure(ErrInvalid, "this is not a ticket; pass the result of Detach").of("adopt", "")
	}
	terms := holder.Terms{TTL: ttl, Renews: true, HoldAtMost: options.holdAtMost()}
	former := &holder.Lease{Name: fields.Name, Who: fields.Who, Terms: terms, IsPortable: true}
	fields.Holding, fields.Token = []string{Token(fields.Token).String()}, 0
	lock, problem := c.acquire(ctx, &holder.Acquisition{Claim: fields.Claim, Terms: terms, Predecessor: former})
	return lock, problem.of("adopt", fields.ExactKey())
}
