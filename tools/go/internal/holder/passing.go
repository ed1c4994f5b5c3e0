package holder

// Passes a lock to another process with a ticket (contract.md, rules 7.3 and 7.4).

import (
	"net/http"
	"time"

	"example.com/cachalot/internal/wire"
)

// For how long each step of a clean-up is repeated.
const cleanUpTime = time.Minute

func revokedAsLost(reply *wire.Reply) *wire.Reply {
	if order := reply.MustRelease; order != nil {
		return wire.Failure(http.StatusConflict, "not-held", "revoked: "+wire.Join(order.Text, order.TextBase64))
	}
	return reply
}

// discard releases a ticket's lease, which may have otherSecret instead of its own.
func (h *Holder) discard(lease *Lease, otherSecret string) {
	lease.leaseEnd = Max(lease.leaseEnd, h.Timers.Now+cleanUpTime)
	h.giveBack(lease, "", otherSecret, nil)
}

// move returns a call that moves the lease here, and replaces its secret unless
// newSecret is empty. Of several such calls with one secret, one succeeds. A
// cluster that has not enabled that feature answers 400.
func move(lease *Lease, newSecret string, answerBy time.Duration, onDone Handler) *Call {
	call := &Call{
		Route: "renew", Body: wire.BodyOf(lease.Name, lease.Who), AnswerBy: answerBy,
		HasEffect: newSecret != "", decisive: decisiveForLease,
	}
	call.Body.Extras = &wire.Extras{NewSecret: newSecret}
	call.OnDone = func(reply *wire.Reply) {
		if reply.IsOK() && newSecret != "" {
			lease.Who.Secret = newSecret
		}
		onDone(revokedAsLost(reply))
	}
	return call
}

// detachment leaves a lease held under a secret of its own, or else releases it.
type detachment struct {
	holder   *Holder
	lease    *Lease
	ttl      time.Duration
	answerBy time.Duration
	onDone   Handler
}

// Detach says that the application has stopped using the lease. It stays held
// for ttl, or else is released. REQUIRES: it has no Loss.
func (h *Holder) Detach(lease *Lease, ttl time.Duration, onDone Handler) {
	h.Leases.Remove(lease)
	h.Leases.Stop(lease, Released, "")
	(&detachment{h, lease, ttl, h.Timers.Now + h.timeout, onDone}).renew()
}

// ReleaseDetached releases a lease for which Detach has succeeded.
func (h *Holder) ReleaseDetached(lease *Lease) { h.giveBack(lease, "", "", nil) }

func (d *detachment) renew() {
	call := d.holder.Renew(d.lease, d.ttl, d.onRenewed)
	call.AnswerBy = d.answerBy
	d.holder.Begin(call)
}

func (d *detachment) onRenewed(reply *wire.Reply) {
	if reply = revokedAsLost(reply); !reply.IsOK() || !d.lease.bindsTo(d.holder.Chooser.active) {
		d.changeSecret(reply)
		return
	}
	body := wire.BodyOf(d.lease.Name, d.lease.Who)
	d.holder.Begin(&Call{Route: "detach", Body: body, AnswerBy: d.answerBy, OnDone: d.onUnbound})
}

func (d *detachment) onUnbound(reply *wire.Reply) {
	if reply.Outcome == "not-held" {
		d.renew() // it is bound to another connection than this one
	} else {
		d.changeSecret(reply)
	}
}

func (d *detachment) changeSecret(unbound *wire.Reply) {
	if !unbound.IsOK() || !d.lease.IsPortable {
		d.end(unbound, "")
		return
	}
	var call *Call
	call = move(d.lease, d.holder.drawWord(), d.answerBy, func(reply *wire.Reply) {
		switch {
		case call.isInDoubt:
			d.end(reply, call.Body.NewSecret)
		case reply.Status == http.StatusBadRequest:
			d.end(unbound, "")
		default:
			d.end(reply, "")
		}
	})
	call.Body.TTL = wire.Duration(d.ttl)
	d.holder.Begin(call)
}

func (d *detachment) end(reply *wire.Reply, otherSecret string) {
	if reply.IsOK() {
		d.holder.unpin(d.lease)
	} else {
		d.holder.discard(d.lease, otherSecret)
	}
	d.onDone(reply)
}

// redemption is one use of a ticket. It gives the ticket's lease a new secret, so
// that a ticket works only once, and undoes that if no new grant replaces the lease.
type redemption struct {
	holder       *Holder
	lease        *Lease
	ticketSecret string
	newSecret    string // empty if the secret cannot be changed
	isInDoubt    bool   // the lock may have the new secret
	isOver       bool
	awaited      int // the cancellations and releases that the clean-up has to follow
}

func newRedemption(h *Holder, lease *Lease) *redemption {
	r := &redemption{holder: h, lease: lease, ticketSecret: lease.Who.Secret}
	if r.ticketSecret != "" {
		r.newSecret = h.drawWord()
	}
	return r
}

func (r *redemption) hasChanged() bool { return r.lease.Who.Secret != r.ticketSecret }

// move returns a call that brings the lease to the present agent, where alone it
// can be replaced. again replaces onDone if the secret cannot be changed.
func (r *redemption) move(answerBy time.Duration, onDone Handler, again func()) *Call {
	secret := r.newSecret
	if r.hasChanged() {
		secret = ""
	}
	var call *Call
	call = move(r.lease, secret, answerBy, func(reply *wire.Reply) {
		if r.isInDoubt = call.isInDoubt; secret != "" && reply.Status == http.StatusBadRequest && !r.isInDoubt {
			r.newSecret = ""
			again()
			return
		}
		if reply.Outcome == "not-held" {
			r.discard()
		}
		onDone(reply)
	})
	call.Prepare = func(*Link, *wire.Body) bool { return r.holder.restoring[r.lease.Name.Token] == 0 }
	return call
}

// waitFor delays the clean-up until its result is called. r may be nil.
func (r *redemption) waitFor() Handler {
	if r == nil {
		return ignore
	}
	r.awaited++
	return func(*wire.Reply) { r.awaited-- }
}

// complete says that a new grant has replaced the lease.
func (r *redemption) complete() {
	r.isOver = true
	r.holder.discard(r.lease, "")
}

func (r *redemption) undo() {
	if r.isOver || !r.hasChanged() && !r.isInDoubt {
		return
	}
	r.holder.restoring[r.lease.Name.Token]++
	if r.hasChanged() {
		r.cleanUp(r.ticketSecret, r.endCleanUp)
		return
	}
	r.cleanUp(r.newSecret, func(reply *wire.Reply) {
		if reply.IsOK() {
			r.cleanUp(r.ticketSecret, r.endCleanUp)
		} else {
			r.endCleanUp(reply)
		}
	})
}

func (r *redemption) cleanUp(secret string, onDone Handler) {
	call := move(r.lease, secret, r.holder.Timers.Now+cleanUpTime, onDone)
	call.isCleanUp, call.Prepare = true, func(*Link, *wire.Body) bool { return r.awaited == 0 }
	r.holder.Calls.begin(call)
}

func (r *redemption) endCleanUp(reply *wire.Reply) {
	restoring, token := r.holder.restoring, r.lease.Name.Token
	if restoring[token]--; restoring[token] == 0 {
		delete(restoring, token)
	}
	if !reply.IsOK() && !reply.IsTransient() {
		r.discard() // no other process could release it
	}
}

// An agent answers for a revoked lock as for a spent ticket, whose release does nothing.
func (r *redemption) discard() {
	r.isOver = true
	if r.hasChanged() {
		r.holder.discard(r.lease, r.ticketSecret)
	} else {
		r.holder.discard(r.lease, r.newSecret)
	}
}
