// Package holder is the client's side of tests/conformance/contract.md. It does no I/O,
// reads no clock, and is not safe for concurrent use.
//
// After each batch of events the driver calls Flush. It then opens and closes
// connections to match Chooser.Links, and sends their outboxes.
package holder

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"time"

	"example.com/cachalot/internal/wire"
)

// Config has the settings of a Holder.
type Config struct {
	Agents  []string // for messages
	Timeout time.Duration
	Secret  string        // random, of at least 32 characters
	Slack   time.Duration // by which the clock may lag
}

// Holder answers each call once, keeps its locks valid at any agent, and releases
// them when the application has stopped using them.
type Holder struct {
	Timers   Timers
	Chooser  *Chooser
	Calls    Calls
	Leases   Leases
	IsClosed bool
	// IsDraining stays true after the close.
	IsDraining bool

	timeout   time.Duration
	who       wire.Who
	number    int64           // for idempotency keys and writes
	postponed map[*Lease]bool // releases that wait for the end of a minimum hold
	restoring map[int64]int   // by token: the failed adoptions that are giving a lock its ticket's secret again
}

// New returns a holder without locks.
func New(config Config) *Holder {
	h := &Holder{timeout: config.Timeout, who: wire.Who{Secret: config.Secret}, postponed: map[*Lease]bool{}}
	h.restoring = map[int64]int{}
	h.Chooser = newChooser(config.Agents, &h.Timers, h.onLinkChanged)
	h.Calls = Calls{timers: &h.Timers, chooser: h.Chooser}
	h.Leases = Leases{
		timers: &h.Timers, chooser: h.Chooser, who: &h.who, slack: config.Slack, byToken: map[int64]*Lease{},
		unbound:  map[*Lease]bool{},
		onExpiry: func(lease *Lease) { h.Release(lease, "", nil) },
		shared:   &sharedLeases{holder: h, byTerms: map[sharedTerms]*sharedLease{}, open: map[*sharedLease]bool{}},
	}
	return h
}

func closed() *wire.Reply { return wire.Failure(0, "closed", "") }

func notHeld(lease *Lease) *wire.Reply {
	return wire.Failure(http.StatusConflict, "not-held", lease.LossText)
}

func ignore(*wire.Reply) {}

// IsIdle reports that it holds nothing, and has nothing to ask or to clean up.
func (h *Holder) IsIdle() bool {
	return h.Calls.Count() == 0 && len(h.Leases.byToken) == 0 && len(h.postponed) == 0
}

// Flush returns when it must be called again.
func (h *Holder) Flush() time.Duration {
	h.Timers.fire()
	if refusal := h.Chooser.takeDistrust(); refusal != nil {
		h.Calls.refuseAll(refusal)
	}
	h.Leases.flush()
	h.Leases.shared.releaseSpare()
	h.Calls.flush()
	h.Chooser.needs.isBusy = !h.IsIdle()
	return Min(h.Chooser.flush(), h.Timers.next())
}

// Begin starts a call.
func (h *Holder) Begin(call *Call) {
	if h.IsDraining && call.endsAtDrain() {
		call.OnDone(draining())
	} else if h.IsClosed {
		call.OnDone(closed())
	} else {
		h.Calls.begin(call)
	}
}

// Close refuses all calls and tells each holder. The application still releases its locks.
func (h *Holder) Close() {
	h.IsClosed = true
	h.Calls.refuseAll(closed())
	h.Leases.close()
	for lease := range h.postponed {
		h.Timers.Stop(&lease.timer)
		delete(h.postponed, lease)
	}
}

// Query returns a call that needs no lock. If isEndless, it outlasts any outage.
// A hello waits for an agent that is ready.
func (h *Holder) Query(route string, body wire.Body, isEndless bool, onDone Handler) *Call {
	call := &Call{Route: route, Body: body, AnswerBy: h.Timers.Now + h.timeout, OnDone: onDone, Waits: route == "events"}
	if isEndless {
		call.AnswerBy = Never
	}
	// A repetition could hit the next holder.
	call.HasEffect, call.IsOnce = route == "revoke", route == "revoke"
	call.Prepare = func(link *Link, _ *wire.Body) bool { return route != "hello" || link.IsReady() }
	// It may outlast an outage, but not a limit (rule 2.6).
	busySince := Never
	call.onRefusal = func(reply *wire.Reply) {
		if reply.Status != http.StatusTooManyRequests {
			busySince = Never
		} else if busySince == Never || call.retries == 0 {
			busySince = h.Timers.Now
		} else if h.Timers.Now >= busySince+h.timeout {
			h.Calls.Finish(call, reply)
		}
	}
	return call
}

// Renew returns a call that extends the lease to ttl, which later renewals use too.
func (h *Holder) Renew(lease *Lease, ttl time.Duration, onDone Handler) *Call {
	call := &Call{
		Route: "renew", Body: wire.BodyOf(lease.Name, lease.Who), AnswerBy: h.Timers.Now + h.timeout,
		HasEffect: true, decisive: decisiveForLease,
	}
	call.Prepare = func(link *Link, body *wire.Body) bool {
		body.TTL, body.Binds = wire.Duration(ttl), lease.bindsTo(link)
		return true
	}
	call.OnDone = func(reply *wire.Reply) {
		if reply.IsOK() {
			lease.Terms.TTL, lease.leaseEnd = ttl, Max(lease.leaseEnd, call.sentAt+ttl)
			lease.margin = Min(lease.margin, ttl/10)
		}
		if call.isDecidedBy(reply) {
			h.Leases.onResult(lease, call.sentAt, &reply.Result, true)
		}
		onDone(reply)
	}
	h.Leases.shared.leave(lease) // its ttl may change
	h.Leases.shared.keepHere(lease, call)
	return call
}

// Write returns a call that sets the value of one of the lease's keys.
func (h *Holder) Write(lease *Lease, key, value string, stays bool, onDone Handler) *Call {
	call := &Call{
		Route: "value", Body: wire.BodyOf(wire.NameOf(key, lease.Name.Token), lease.Who),
		AnswerBy: h.Timers.Now + h.timeout, OnDone: onDone, HasEffect: true,
		// Only its number keeps a repeated write from overtaking a later one.
		IsOnce: !lease.ordersWrites,
		onRefusal: func(reply *wire.Reply) {
			if reply.Status == http.StatusServiceUnavailable {
				h.Leases.renewAtOnce(lease)
			}
		},
	}
	call.Body.Extras = &wire.Extras{Value: wire.Bytes(value), Stays: stays}
	if !call.IsOnce {
		call.Body.Number = h.drawNumber()
	}
	call.Prepare = func(*Link, *wire.Body) bool {
		if lease.Loss != 0 {
			h.Calls.Finish(call, notHeld(lease))
		}
		return lease.Loss == 0 && lease.isHere
	}
	h.Leases.shared.keepHere(lease, call)
	return call
}

// Release says that the application has stopped using the lease. The release
// outlasts onDone if necessary. onDone may be nil.
func (h *Holder) Release(lease *Lease, heir string, onDone Handler) {
	if !h.Leases.Remove(lease) {
		if onDone != nil {
			onDone(notHeld(lease))
		}
		return
	}
	h.Leases.Stop(lease, Released, "")
	if lease.Loss != Released && lease.Loss != Closed || !lease.isConfirmed || heir != "" || lease.heldUntil <= h.Timers.Now {
		h.giveBack(lease, heir, "", onDone)
		return
	}
	h.unpin(lease)
	if lease.leaseEnd > lease.heldUntil && !h.IsClosed {
		h.postponed[lease] = true
		h.Timers.Set(&lease.timer, lease.heldUntil, func() {
			delete(h.postponed, lease)
			h.giveBack(lease, "", "", nil)
		})
	}
	if onDone != nil {
		onDone(wire.Success)
	}
}

// giveBack releases the lease, which may have otherSecret instead of its own. onDone may be nil.
func (h *Holder) giveBack(lease *Lease, heir, otherSecret string, onDone Handler) {
	now := h.Timers.Now
	call := &Call{
		Route: "release", Body: wire.BodyOf(lease.Name, lease.Who), AnswerBy: now + h.timeout,
		HasEffect: true, isCleanUp: true, decisive: decisiveForLease,
	}
	call.Body.IsLost = lease.IsGone && lease.isConfirmed
	if heir != "" {
		call.Body.Extras = &wire.Extras{Heir: []byte(heir)}
	}
	answer := func(reply *wire.Reply) {
		h.Timers.Stop(&lease.timer)
		if once := onDone; once != nil {
			onDone = nil
			once(reply)
		}
	}
	if onDone != nil || !lease.IsPortable {
		h.Timers.Set(&lease.timer, call.AnswerBy, func() {
			// A lock that cannot move must not keep the client from other agents for long.
			delete(h.Chooser.needs.immovable, lease.Name.Token)
			answer(wire.Unknown(h.Calls.Explain(call).Text + "; the release is retried in the background"))
		})
	}
	call.AnswerBy = Max(call.AnswerBy, Max(lease.leaseEnd, now+lease.Terms.TTL))
	call.OnDone = func(reply *wire.Reply) {
		if reply.Outcome == "not-held" && otherSecret != "" {
			lease.Who.Secret = otherSecret
			h.giveBack(lease, heir, "", answer)
			return
		}
		h.unpin(lease)
		// An earlier copy, or the revocation, has released it.
		if reply.Outcome == "not-held" && (call.isInDoubt || lease.Loss == Revoked) {
			if reply = wire.Success; heir != "" {
				reply = wire.Unknown("the lock is released; its successor is unknown")
			}
		}
		answer(reply)
	}
	h.Calls.begin(call)
}

// pin keeps the client from agents that could neither renew nor release the lease.
func (h *Holder) pin(lease *Lease, link *Link) {
	needs := &h.Chooser.needs
	needs.firstLeasesEnd = Max(needs.firstLeasesEnd, h.Timers.Now+Min(lease.Terms.TTL, validityMax))
	if !lease.IsPortable {
		needs.member, needs.immovable[lease.Name.Token] = link.hello.ID, true
	}
}

func (h *Holder) unpin(lease *Lease) {
	delete(h.Chooser.needs.immovable, lease.Name.Token)
}

func (h *Holder) drawNumber() int64 {
	h.number++
	return h.number
}

// drawWord is as random as the secret, which it does not reveal.
func (h *Holder) drawWord() string {
	return fmt.Sprintf("%.16x", sha256.Sum256([]byte(fmt.Sprint(h.who.Secret, " ", h.drawNumber()))))
}

func (h *Holder) onLinkChanged() {
	if link := h.Chooser.active; link != nil && h.who.FirstCaller == "" {
		h.who.FirstCaller = link.hello.Caller
	}
	h.Leases.onLinkChanged()
	h.Calls.onLinkChanged()
}
