package holder

import (
	"strings"
	"time"

	"example.com/cachalot/internal/wire"
)

const (
	anchorPrefix = "cachalot lease "
	// So many locks with the same terms get a shared lease.
	shareFrom = 16
	// Leaves room in the lock table for the locks that are yet to be detached.
	locksPerLeaseMax = 3 << 16
)

// sharing says what a Lease has to do with its sharedLease.
type sharing int

const (
	alone     sharing = iota // it is renewed alone, or no longer
	attaching                // a shared renewal has listed it, and has yet to succeed
	attached
	anchoring // the application does not know of it
)

// isShared reports whether the cluster may have it on a shared lease.
func (l *Lease) isShared() bool { return l.sharing == attaching || l.sharing == attached }

type sharedTerms struct {
	ttl   time.Duration
	scope string
}

// sharedLease has the locks that one request can renew.
type sharedLease struct {
	sharedTerms
	locks     map[*Lease]bool // never empty
	anchor    *Lease          // nil: all locks are renewed alone
	openAfter time.Duration
	changes   attachments
	waiting   map[*Lease]bool // renewed alone until a request lists them; none has an open renewal
	hadRoomAt time.Duration   // when the anchor was last due, and its request had room for more
	halfAt    time.Duration   // when half of the anchor's last promise has passed
	isDue     bool
	askedAt   *Link // where a renewal is open
	isPausing bool  // after a failure, until the anchor is due
}

// sharedLeases is section 8 of contract.md.
type sharedLeases struct {
	holder  *Holder
	byTerms map[sharedTerms]*sharedLease // the one that takes further locks
	open    map[*sharedLease]bool        // those with an anchor
	spare   []*Lease                     // anchors to be released
}

func findScope(link *Link, key string) (string, bool) {
	for _, scope := range link.hello.Scopes {
		if strings.HasPrefix(key, scope) {
			return scope, true
		}
	}
	return "", false
}

// take sends the shared renewals, and returns those of the due leases that are to be renewed alone.
func (s *sharedLeases) take(due []*Lease, link *Link) []*Lease {
	for _, lease := range due {
		s.noteDue(lease, link)
	}
	for shared := range s.open {
		isFull := len(shared.waiting) >= attachMax || len(shared.changes.detach) >= detachMax
		if !shared.isDue && (!isFull || shared.isPausing) || shared.askedAt == link || shared.anchor.Loss != 0 {
			continue
		}
		// Another agent may have other access rules, and so other scopes.
		if _, hasScope := findScope(link, shared.scope); hasScope {
			s.renew(shared, link, due)
		} else {
			s.dissolve(shared.anchor)
		}
	}
	rest := due[:0]
	for _, lease := range due {
		if lease.sharing == alone {
			if rest = append(rest, lease); lease.shared != nil {
				delete(lease.shared.waiting, lease)
			}
		}
	}
	return rest
}

func (s *sharedLeases) noteDue(lease *Lease, link *Link) {
	switch {
	case lease.sharing == anchoring && lease.shared != nil:
		lease.shared.isDue, lease.shared.isPausing = true, false
	case lease.sharing == attaching: // the request that has listed it has failed
		s.detach(lease)
		lease.isAsking = true
		s.holder.Leases.review(lease)
	case !s.isEligible(lease) || !s.join(lease, link):
	case lease.shared.anchor != nil:
		s.offer(lease)
	case len(lease.shared.locks) >= shareFrom && lease.shared.openAfter <= s.holder.Timers.Now:
		s.acquireAnchor(lease.shared)
	}
}

func (s *sharedLeases) isEligible(lease *Lease) bool {
	return lease.sharing == alone && lease.Loss == 0 && lease.isConfirmed && lease.isHere && lease.IsPortable &&
		lease.Who == s.holder.who && lease.Terms == Terms{TTL: lease.Terms.TTL, Renews: true} && lease.users == 0
}

// offer is for a lease without an open renewal. It reports whether a request may list it.
func (s *sharedLeases) offer(lease *Lease) bool {
	shared := lease.shared
	if shared == nil || shared.anchor == nil || shared.anchor.Loss != 0 || !s.isEligible(lease) {
		return false
	}
	if _, isDetaching := shared.changes.detach[lease.Name.Token]; isDetaching {
		return false
	}
	shared.waiting[lease] = true
	return true
}

func (s *sharedLeases) onRenewedAlone(lease *Lease, sentAt time.Duration) {
	if !lease.isAsking && s.offer(lease) && sentAt < lease.shared.hadRoomAt {
		// It has missed that request. With the same period it would miss each later one too.
		lease.askAt, lease.renewAt = s.holder.Timers.Now, s.holder.Timers.Now
		s.holder.Leases.review(lease)
	}
}

// list fills the attachments, first with leases that are due. The request counts as a renewal of each.
func (s *sharedLeases) list(shared *sharedLease, due []*Lease) {
	attach := shared.changes.attach
	add := func(lease *Lease) (hasRoom bool) {
		if len(attach) < attachMax && shared.waiting[lease] {
			if s.offer(lease) {
				lease.sharing, attach[lease.Name.Token] = attaching, struct{}{}
				shared.anchor.margin = Max(shared.anchor.margin, lease.margin)
			}
			delete(shared.waiting, lease)
		}
		return len(attach) < attachMax
	}
	for _, lease := range due {
		if !add(lease) {
			break
		}
	}
	for lease := range shared.waiting {
		if !add(lease) {
			break
		}
	}
	for token := range attach {
		s.holder.Leases.byToken[token].isAsking = true
	}
}

func (s *sharedLeases) join(lease *Lease, link *Link) bool {
	if lease.shared != nil {
		return true
	}
	scope, hasScope := findScope(link, lease.Name.ExactKey())
	if !hasScope {
		return false
	}
	terms := sharedTerms{lease.Terms.TTL, scope}
	shared := s.byTerms[terms]
	if shared == nil || len(shared.locks) >= locksPerLeaseMax {
		shared = &sharedLease{sharedTerms: terms, locks: map[*Lease]bool{}}
		s.byTerms[terms] = shared
	}
	lease.shared, shared.locks[lease] = shared, true
	return true
}

func (s *sharedLeases) acquireAnchor(shared *sharedLease) {
	h := s.holder
	a := &Acquisition{
		Claim: wire.Claim{Name: wire.NameOf(anchorPrefix+h.drawWord()[:16]+" "+shared.scope, 0)},
		Terms: Terms{TTL: shared.ttl, Renews: true}, isAnchor: true,
	}
	a.OnLoss = func() { s.onAnchorLost(a.Lease) }
	a.OnDone = func(reply *wire.Reply) {
		if shared.openAfter = h.Timers.Now + shared.ttl; !reply.IsOK() {
			return
		}
		if a.Lease.sharing = anchoring; len(shared.locks) == 0 {
			s.spare = append(s.spare, a.Lease)
			return
		}
		shared.anchor, shared.askedAt, shared.isPausing = a.Lease, nil, false
		shared.changes = attachments{attach: tokens{}, detach: tokens{}}
		shared.waiting, shared.halfAt = map[*Lease]bool{}, (h.Timers.Now+a.Lease.validUntil)/2
		a.Lease.shared, s.open[shared] = shared, true
	}
	shared.openAfter = Never
	h.Acquire(a)
}

// A revoked anchor is released after its locks, so an agent that leaves waits for them.
// So is that of a closed holder, because it binds them to the process.
func (s *sharedLeases) onAnchorLost(anchor *Lease) {
	if anchor.Loss != Revoked && anchor.Loss != Closed || anchor.shared == nil {
		s.dissolve(anchor)
		return
	}
	for lease := range anchor.shared.locks {
		if lease.isShared() {
			s.holder.Leases.Stop(lease, anchor.Loss, anchor.LossText)
		}
	}
}

func (s *sharedLeases) dissolve(anchor *Lease) {
	s.spare = append(s.spare, anchor)
	shared := anchor.shared
	if shared == nil {
		return
	}
	for lease := range shared.locks {
		s.detach(lease)
	}
	anchor.shared, shared.anchor, shared.waiting = nil, nil, nil
	delete(s.open, shared)
}

// detach makes a lease depend on its own renewals again, of which the first
// moves it back to an agent.
func (s *sharedLeases) detach(lease *Lease) {
	if !lease.isShared() {
		return
	}
	leases := &s.holder.Leases
	lease.leaseEnd = Max(lease.leaseEnd, lease.shared.anchor.leaseEnd)
	lease.validUntil, lease.sharing = lease.ValidUntil(), alone
	lease.shared.changes.remove(lease.Name.Token)
	lease.isHere, lease.isAsking, lease.askAt = false, false, 0
	leases.timers.Set(&lease.timer, leases.timers.Now, func() { leases.review(lease) })
}

// leave takes a lock or an anchor out of its shared lease.
func (s *sharedLeases) leave(lease *Lease) {
	shared := lease.shared
	if shared == nil {
		return
	}
	if lease.sharing == anchoring {
		s.dissolve(lease)
		return
	}
	s.detach(lease)
	lease.shared = nil
	delete(shared.waiting, lease)
	if delete(shared.locks, lease); len(shared.locks) > 0 {
		return
	}
	if shared.anchor != nil {
		s.dissolve(shared.anchor)
	}
	if s.byTerms[shared.sharedTerms] == shared {
		delete(s.byTerms, shared.sharedTerms)
	}
}

// keepHere keeps the lease with an agent until the call, which is about to begin, has ended.
func (s *sharedLeases) keepHere(lease *Lease, call *Call) {
	onDone := call.OnDone
	call.OnDone = func(reply *wire.Reply) {
		lease.users--
		onDone(reply)
	}
	lease.users++
	s.detach(lease)
}

func (s *sharedLeases) releaseSpare() {
	for len(s.spare) > 0 {
		anchor := s.spare[0]
		s.spare = s.spare[1:]
		s.holder.Release(anchor, "", nil)
	}
}

func (s *sharedLeases) renew(shared *sharedLease, link *Link, due []*Lease) {
	anchor, sentAt, chooser := shared.anchor, s.holder.Timers.Now, s.holder.Chooser
	body := wire.BodyOf(anchor.Name, anchor.Who)
	body.TTL, body.Binds = wire.Duration(shared.ttl), anchor.bindsTo(link)
	if !shared.changes.isPartial() {
		if s.list(shared, due); shared.isDue && len(shared.changes.attach) < attachMax {
			shared.hadRoomAt = sentAt
		}
	}
	shared.changes.send(&body)
	shared.isDue, shared.askedAt = false, link
	chooser.needs.stalledSince = Min(chooser.needs.stalledSince, sentAt)
	link.renewing += len(body.Attach)
	link.ask("renew-shared", &body, func(reply *wire.Reply) {
		link.renewing -= len(body.Attach)
		if shared.anchor != anchor {
			return
		}
		if !reply.IsTransient() {
			chooser.needs.stalledSince = Never
		}
		shared.askedAt, anchor.isAsking = nil, false
		s.onReply(shared, sentAt, body.IsPartial, reply)
	})
}

func (s *sharedLeases) onReply(shared *sharedLease, sentAt time.Duration, isPartial bool, reply *wire.Reply) {
	leases, anchor, changes := &s.holder.Leases, shared.anchor, &shared.changes
	if reply.IsOK() {
		for _, token := range changes.detached {
			delete(changes.detach, token)
		}
	}
	// First, because the anchor's new validity does not hold for them.
	for _, missing := range reply.Missing {
		changes.remove(missing.Token)
		if lease := leases.byToken[missing.Token]; lease != nil && lease.shared == shared {
			s.detach(lease)
			leases.takeOrder(lease, missing.MustRelease)
		}
	}
	switch now := leases.timers.Now; {
	case leases.takeOrder(anchor, reply.MustRelease):
	case !reply.IsOK() && !reply.IsTransient(), reply.IsOK() && reply.ValidMs == 0 && now >= shared.halfAt:
		s.dissolve(anchor)
	case reply.ValidMs == 0 || now >= anchor.StopAt():
		shared.isPausing, anchor.askAt = !reply.IsOK() || !isPartial, now+askPause
		leases.review(anchor)
		for token := range changes.attach {
			lease := leases.byToken[token]
			lease.isAsking = false
			leases.review(lease)
		}
	default:
		anchor.leaseEnd = sentAt + shared.ttl
		leases.onResult(anchor, sentAt, &reply.Result, true)
		shared.halfAt = (sentAt + anchor.validUntil) / 2
		// An earlier promise that ends later does not hold for a lock that was attached since.
		isLatest := leases.promiseEnd(anchor, sentAt, time.Duration(reply.ValidMs)*time.Millisecond) == anchor.validUntil
		for _, token := range changes.attached {
			lease := leases.byToken[token]
			if lease == nil || lease.sharing != attaching {
				continue
			}
			if isLatest && now < lease.StopAt() {
				lease.sharing = attached
				delete(changes.attach, token)
			} else {
				s.detach(lease)
			}
		}
	}
}
