package holder

import (
	"strconv"
	"time"

	"example.com/cachalot/internal/wire"
)

// The longest wait that an agent accepts.
const waitMax = 7 * 24 * time.Hour

// Acquisition is an acquire, until the application has its lease.
type Acquisition struct {
	Claim wire.Claim
	Terms Terms
	Wait  time.Duration // zero: a single try
	// Predecessor is a lease that another process has detached. A new grant
	// replaces it, whose token fences that process off. May be nil.
	Predecessor *Lease
	// OnDone is called once. After a success, Lease is valid.
	OnDone Handler
	// OnLoss is called when that lease gets a Loss.
	OnLoss func()
	Lease  *Lease

	holder            *Holder
	call              *Call
	held              []*Lease // those of Claim.Holding that this holder keeps
	waitEnd, answerBy time.Duration
	timer             Timer
	redemption        *redemption // nil without a Predecessor
	isInDoubt         bool        // an earlier acquire of this adoption may have had an effect
	isAnchor          bool        // it is for a shared lease, which saves renewals
	idempotencyKey    string      // chosen with the first copy
}

// Acquire starts an acquisition.
func (h *Holder) Acquire(a *Acquisition) {
	a.holder, a.waitEnd = h, Min(h.Timers.Now+Min(a.Wait, Never), Never)
	a.answerBy = Min(a.waitEnd+h.timeout, Never)
	if a.Predecessor != nil {
		a.redemption = newRedemption(h, a.Predecessor)
	}
	a.ask()
}

// Abandon withdraws the request, or releases its lock.
func (a *Acquisition) Abandon() {
	a.holder.Calls.Abandon(a.call)
	a.finish(wire.Unknown("the agent has not confirmed the grant"))
	if a.Lease != nil {
		a.holder.Release(a.Lease, "", a.redemption.waitFor())
	}
}

func (a *Acquisition) ask() {
	if a.redemption == nil {
		a.acquire(wire.Success)
		return
	}
	a.call = a.redemption.move(a.answerBy, a.acquire, a.ask)
	a.holder.Begin(a.call)
}

func (a *Acquisition) acquire(moved *wire.Reply) {
	if !moved.IsOK() {
		if a.isInDoubt {
			copied := *moved
			copied.Effect, moved = "unknown", &copied
		}
		a.finish(moved)
		return
	}
	call := &Call{
		Route: "acquire", Body: wire.Body{Name: a.Claim.Name, Options: &a.Claim.Options}, AnswerBy: a.answerBy, OnDone: a.onAnswer,
		Waits: true, HasEffect: true, Prepare: a.prepare, decisive: decisiveForAcquire, addsLock: !a.isAnchor,
	}
	a.call, a.held = call, nil
	for _, text := range a.Claim.Holding {
		token, _ := strconv.ParseInt(text, 10, 64)
		if lease := a.holder.Leases.byToken[token]; lease != nil {
			a.held = append(a.held, lease)
			a.holder.Leases.shared.keepHere(lease, call)
		}
	}
	a.holder.Begin(call)
}

func (a *Acquisition) prepare(link *Link, body *wire.Body) bool {
	h := a.holder
	for _, lease := range a.held {
		if !lease.isHere && lease.Loss == 0 {
			return false
		}
	}
	if !a.call.wasSent {
		var digits [20]byte
		a.idempotencyKey = h.who.Secret[:16] + "-" + string(strconv.AppendInt(digits[:0], h.drawNumber(), 10))
	}
	body.Who, body.IdempotencyKey = h.who, a.idempotencyKey
	// If a late copy is granted and its agent fails, the lock lasts for this long.
	body.TTL = wire.Duration(Min(a.Terms.TTL, validityMax))
	if a.Wait > 0 {
		body.Wait = wire.Duration(Min(Max(a.waitEnd-h.Timers.Now, time.Millisecond), waitMax))
	}
	body.Binds = link.peer.IsLocal && a.Terms.HoldAtLeast == 0
	return true
}

func (a *Acquisition) cancel() {
	if !a.call.wasSent {
		return
	}
	identity := &wire.Options{Demand: a.Claim.Demand, Also: a.Claim.Also}
	a.holder.Calls.begin(&Call{
		Route: "cancel", Body: wire.Body{Name: a.Claim.Name, Options: identity, Who: a.holder.who, IdempotencyKey: a.idempotencyKey},
		AnswerBy: a.holder.Timers.Now + validityMax, OnDone: a.redemption.waitFor(), isCleanUp: true,
	})
}

func (a *Acquisition) onAnswer(reply *wire.Reply) {
	h, call := a.holder, a.call
	if reply.IsOK() {
		lease := &Lease{
			Claim: &a.Claim, Name: a.Claim.Name, Who: h.who, Terms: a.Terms, IsPortable: reply.Portable,
			Values: reply.ExactValues(), ordersWrites: reply.OrdersWrites, isHere: true, onChange: a.onLeaseChanged,
		}
		a.Lease, lease.Name.Token = lease, reply.Token
		h.pin(lease, h.Chooser.active)
		h.Leases.add(lease, call.sentAt, &reply.Result)
		if a.OnDone != nil {
			h.Timers.Set(&a.timer, Max(a.answerBy, h.Timers.Now+h.timeout), a.Abandon)
		}
		return
	}
	// An agent undoes what it has refused, but may fail before it can.
	if call.isInDoubt || call.refusal != nil || reply.Outcome == "timed-out" {
		a.cancel()
	}
	hasMoved := reply.Outcome == "not-held" && a.Predecessor != nil
	if hasMoved || reply.Outcome == "timed-out" && a.waitEnd-call.sentAt > waitMax {
		a.isInDoubt = a.isInDoubt || reply.IsUnknown()
		a.ask()
	} else {
		a.finish(reply)
	}
}

func (a *Acquisition) onLeaseChanged() {
	switch lease := a.Lease; {
	case lease.Loss == 0:
		a.finish(wire.Success)
		if a.redemption != nil {
			a.redemption.complete()
		}
	case lease.isConfirmed:
		a.OnLoss()
	case a.OnDone != nil: // it has ended before the application could have it
		a.holder.Release(lease, "", a.redemption.waitFor())
		a.ask()
	}
}

func (a *Acquisition) finish(reply *wire.Reply) {
	if onDone := a.OnDone; onDone != nil {
		a.OnDone = nil
		a.holder.Timers.Stop(&a.timer)
		if a.redemption != nil && !reply.IsOK() {
			a.redemption.undo()
		}
		onDone(reply)
	}
}
