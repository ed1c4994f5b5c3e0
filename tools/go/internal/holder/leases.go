package holder

import (
	"sort"
	"time"

	"example.com/cachalot/internal/wire"
)

const (
	ttlMin   = 100 * time.Millisecond
	askPause = 50 * time.Millisecond
	// After a request for notices has failed.
	noticesPause = time.Second
	// Renewals that are due within this time of each other share a request.
	batchInterval    = 250 * time.Millisecond
	batchLocksMax    = 256
	batchKeyBytesMax = 16384
	// The application is told to stop a tenth of the validity early, but at most this.
	marginMax = time.Second
)

// Loss says why the application must stop using a lock.
type Loss int

// The zero Loss is none.
const (
	Released Loss = iota + 1
	Expired
	Revoked
	Closed   // the holder is closed
	Disowned // an agent has answered that it is not held
)

// Terms say how a lock is kept.
type Terms struct {
	TTL           time.Duration
	Renews        bool
	OutlastsClose bool // it is for work that the library has started (rule 1.3)
	HoldAtLeast   time.Duration
	HoldAtMost    time.Duration // zero: no limit
}

// holdEnd returns the end of a maximum hold that begins now.
func (t Terms) holdEnd(now time.Duration) time.Duration {
	if t.HoldAtMost == 0 {
		return Never
	}
	return now + Min(t.HoldAtMost, Never)
}

// Lease is one grant.
type Lease struct {
	Claim      *wire.Claim // nil for the lease of a ticket
	Name       wire.Name
	Who        wire.Who // under which it was acquired
	Terms      Terms
	IsPortable bool
	Values     []string
	// Confirmation is the length of the confirmation with which its own validity ends.
	Confirmation time.Duration

	Loss     Loss
	LossText string
	// IsGone says that it has expired, or that an agent has denied that it is held.
	IsGone bool

	onChange     func() // called when it is confirmed, and when it gets a Loss
	ordersWrites bool
	isConfirmed  bool          // it has been valid, so the application may have it
	validUntil   time.Duration // without its shared lease
	margin       time.Duration
	leaseEnd     time.Duration // that its holder has asked for
	heldUntil    time.Duration // the end of its minimum hold
	renewUntil   time.Duration // the end of its maximum hold, beyond which no automatic renewal reaches
	isHere       bool          // the present agent has it
	isAsking     bool
	isQueued     bool // in Leases.queued
	askAt        time.Duration
	renewAt      time.Duration
	timer        Timer
	shared       *sharedLease // may be nil
	sharing      sharing
	users        int // the open calls that need the agent to have it
}

// ValidUntil returns the end of its validity, which is never extended after a Loss.
func (l *Lease) ValidUntil() time.Duration {
	if l.sharing == attached {
		return Max(l.validUntil, l.shared.anchor.validUntil)
	}
	return l.validUntil
}

// StopAt returns when the application is told to stop, unless the lease is extended.
func (l *Lease) StopAt() time.Duration { return l.ValidUntil() - l.margin }

// EndsWithMaximumHold reports whether its validity reaches as far as its maximum hold allows.
func (l *Lease) EndsWithMaximumHold() bool { return l.leaseEnd >= l.renewUntil && !l.isCutShort() }

// bindsTo reports whether the death of this process is to free it.
func (l *Lease) bindsTo(link *Link) bool {
	return (link.peer.IsLocal || l.Loss == Closed) && l.Terms.HoldAtLeast == 0
}

// isCutShort reports whether its lease outlasts its validity.
func (l *Lease) isCutShort() bool {
	return l.leaseEnd-l.validUntil > ttlMin+Min(l.Terms.TTL, validityMax)/100
}

// Leases keeps locks valid, and knows until when they are (contract.md, section 1).
type Leases struct {
	timers   *Timers
	chooser  *Chooser
	who      *wire.Who
	slack    time.Duration
	onExpiry func(*Lease)
	byToken  map[int64]*Lease
	unbound  map[*Lease]bool // after a close: those whose lease outlasts their validity; false once they are bound
	due      []*Lease
	queued   []*Lease // they are renewed alone when the connection has room (rule 4.3)
	listenAt time.Duration
	shared   *sharedLeases
}

// Count returns the number of locks that are kept.
func (s *Leases) Count() int { return len(s.byToken) }

// CountLeftBehind returns how many locks of a closed holder have a lease that outlasts their validity,
// and how many of these no agent would release if the process exited now.
func (s *Leases) CountLeftBehind() (all, unbound int) {
	for _, isUnbound := range s.unbound {
		if isUnbound {
			unbound++
		}
	}
	return len(s.unbound), unbound
}

func (s *Leases) has(lease *Lease) bool { return s.byToken[lease.Name.Token] == lease }

func (s *Leases) inOrder(isWanted func(*Lease) bool) []*Lease {
	var leases []*Lease
	for _, lease := range s.byToken {
		if isWanted(lease) {
			leases = append(leases, lease)
		}
	}
	sort.Slice(leases, func(i, j int) bool { return leases[i].Name.Token < leases[j].Name.Token })
	return leases
}

func (s *Leases) add(lease *Lease, sentAt time.Duration, grant *wire.Result) {
	s.byToken[lease.Name.Token] = lease
	terms := lease.Terms
	lease.leaseEnd, lease.renewUntil = sentAt+terms.TTL, terms.holdEnd(s.timers.Now)
	// After a wait the promise, counted from the request, is used up.
	isFresh := s.timers.Now-sentAt < time.Duration(grant.ValidMs)*time.Millisecond/4
	// The first lease is short, and these two rely on all of theirs.
	isShort := terms.HoldAtLeast > 0 || terms.TTL > validityMax && !terms.Renews
	if grant.MustRelease != nil || isFresh && !isShort {
		s.onResult(lease, sentAt, grant, true)
	} else {
		s.review(lease)
	}
}

// Remove stops keeping a lease. It returns false if that was done before.
func (s *Leases) Remove(lease *Lease) bool {
	if !s.has(lease) {
		return false
	}
	delete(s.byToken, lease.Name.Token)
	delete(s.unbound, lease)
	s.shared.leave(lease)
	s.timers.Stop(&lease.timer)
	if len(s.byToken) == 0 {
		s.queued, s.chooser.needs.span, s.chooser.needs.stalledSince = nil, Never, Never
	}
	return true
}

// Stop tells the application. The release waits for it, or for the end of validity.
func (s *Leases) Stop(lease *Lease, loss Loss, text string) {
	if lease.Loss == 0 {
		lease.Loss, lease.LossText = loss, text
		s.shared.detach(lease)
		lease.onChange()
	}
}

// close tells each holder. No lease is extended any more, and one that outlasts
// its validity is bound to the connection (rule 1.3).
// A lease with Terms.OutlastsClose is exempt once the application has it.
func (s *Leases) close() {
	leases := s.inOrder(func(lease *Lease) bool { return lease.Loss == 0 && !(lease.Terms.OutlastsClose && lease.isConfirmed) })
	for _, lease := range leases {
		s.Stop(lease, Closed, "")
	}
	if link := s.chooser.active; link != nil && link.peer.IsLocal {
		return
	}
	for _, lease := range leases {
		if s.has(lease) && lease.sharing != anchoring && lease.Terms.HoldAtLeast == 0 && lease.isCutShort() {
			s.unbound[lease] = true
			s.renewAtOnce(lease)
		}
	}
}

// takeOrder obeys a must_release, which may be nil. It reports whether the lease has a Loss.
func (s *Leases) takeOrder(lease *Lease, order *wire.MustRelease) bool {
	if order != nil {
		s.Stop(lease, Revoked, wire.Join(order.Text, order.TextBase64))
	}
	return lease.Loss != 0
}

// onResult takes in the answer to a renewal, or a notice.
func (s *Leases) onResult(lease *Lease, sentAt time.Duration, result *wire.Result, isRenewal bool) {
	if s.unbound[lease] && (result.MustRelease != nil || result.Outcome == "not-held" || result.Outcome == "ok" && isRenewal) {
		if s.unbound[lease] = false; result.MustRelease != nil || result.Outcome != "ok" {
			delete(s.unbound, lease)
		}
		s.shared.leave(lease)
	}
	switch {
	case result.MustRelease != nil:
		s.takeOrder(lease, result.MustRelease)
	case result.Outcome == "not-held":
		lease.IsGone = true
		s.Stop(lease, Disowned, result.Text)
	case result.Outcome != "ok":
		lease.isHere, lease.askAt = false, s.timers.Now+askPause
	case lease.Loss == 0 && (s.timers.Now < lease.StopAt() || !lease.isConfirmed):
		lease.isHere = lease.isHere || isRenewal
		s.extend(lease, sentAt, time.Duration(result.ValidMs)*time.Millisecond, isRenewal)
	}
	s.review(lease)
}

// promiseEnd counts from before the request was sent, less 0.1% for the rates of the clocks.
func (s *Leases) promiseEnd(lease *Lease, sentAt, promise time.Duration) time.Duration {
	return Min(sentAt+promise-promise/1000-s.slack, lease.leaseEnd)
}

func (s *Leases) extend(lease *Lease, sentAt, promise time.Duration, isRenewal bool) {
	now := s.timers.Now
	if end := s.promiseEnd(lease, sentAt, promise); end > lease.validUntil {
		lease.validUntil, lease.Confirmation = end, end-sentAt
	}
	quarter := Max((lease.validUntil-sentAt)/4, askPause/2)
	if isRenewal {
		if lease.renewAt = sentAt + quarter; quarter > 4*batchInterval {
			lease.renewAt -= lease.renewAt % batchInterval
		}
	}
	lease.askAt = Max(lease.renewAt, now+askPause/2)
	if lease.isConfirmed {
		return
	}
	lease.margin = Min(Min(promise, lease.Terms.TTL)/10, marginMax)
	if lease.StopAt() > now {
		s.chooser.needs.span = Min(s.chooser.needs.span, promise)
		lease.isConfirmed = true
		lease.onChange()
	}
}

func (s *Leases) review(lease *Lease) {
	if !s.has(lease) {
		return
	}
	now, due := s.timers.Now, Never
	if lease.isConfirmed && lease.sharing != attached {
		if due = lease.StopAt(); due <= now {
			due, lease.IsGone = lease.validUntil, lease.IsGone || lease.validUntil <= now
			s.Stop(lease, Expired, "")
		}
		if due <= now {
			s.onExpiry(lease)
			return
		}
	}
	if !lease.isAsking && lease.sharing != attached {
		if lease.isAsking = lease.askAt <= now; lease.isAsking {
			s.due = append(s.due, lease)
		} else {
			due = Min(due, lease.askAt)
		}
	}
	s.timers.Set(&lease.timer, due, func() { s.review(lease) })
}

func (s *Leases) onLinkChanged() {
	for _, lease := range s.queued {
		lease.isQueued = false
	}
	s.due, s.queued, s.listenAt, s.chooser.needs.stalledSince = nil, nil, 0, Never
	for _, lease := range s.inOrder(func(lease *Lease) bool { return lease.sharing != attached }) {
		s.renewAtOnce(lease)
	}
}

// renewAtOnce is for a lease that the present agent does not have.
func (s *Leases) renewAtOnce(lease *Lease) {
	lease.isHere, lease.isAsking, lease.askAt = false, false, 0
	s.review(lease)
}

type batch struct {
	body     wire.Body
	leases   []*Lease
	keyBytes int
}

func (s *Leases) flush() {
	link := s.chooser.active
	if link == nil || len(s.byToken) == 0 {
		return
	}
	if s.listenAt <= s.timers.Now {
		s.listenAt = Never
		link.ask("notices", &wire.Body{Who: *s.who, Wait: "60s"}, s.onNotices)
	}
	due := s.due
	s.due = nil
	s.enqueue(s.shared.take(due, link))
	s.renewQueued(link)
}

func (s *Leases) enqueue(due []*Lease) {
	if len(due) > 1 {
		sort.SliceStable(due, func(i, j int) bool { return due[i].validUntil < due[j].validUntil })
	}
	for _, lease := range due {
		if !lease.isQueued {
			s.queued, lease.isQueued = append(s.queued, lease), true
		}
	}
}

func (s *Leases) renewQueued(link *Link) {
	var open [2]*batch // by binding
	for len(s.queued) > 0 && link.renewing < renewingMax {
		lease := s.queued[0]
		s.queued[0], s.queued, lease.isQueued = nil, s.queued[1:], false
		if !s.has(lease) || lease.sharing != alone {
			continue
		}
		entry, isNeeded := s.entry(lease)
		if !isNeeded {
			continue
		}
		kind, size := 0, len(lease.Name.Key)+len(lease.Name.KeyBase64)
		if lease.bindsTo(link) {
			kind = 1
		}
		if b := open[kind]; b == nil || len(b.leases) == batchLocksMax || b.keyBytes+size > batchKeyBytesMax {
			open[kind] = s.beginBatch(link, lease)
		}
		b := open[kind]
		b.body.Locks, b.leases, b.keyBytes = append(b.body.Locks, entry), append(b.leases, lease), b.keyBytes+size
		link.renewing++
	}
}

// entry returns what to ask for the lease: a renewal, or nothing.
func (s *Leases) entry(lease *Lease) (wire.Renewal, bool) {
	now, terms, entry := s.timers.Now, lease.Terms, wire.Renewal{Name: lease.Name}
	isDue := now >= lease.renewAt || !lease.isHere
	renews := terms.Renews && lease.leaseEnd < lease.renewUntil
	switch {
	case s.unbound[lease]:
		entry.TTL = wire.Duration(Max(lease.validUntil-now, ttlMin))
		return entry, true
	case lease.Loss != 0:
		return entry, false
	case !lease.isConfirmed:
		lease.heldUntil, lease.renewUntil = now+terms.HoldAtLeast, terms.holdEnd(now)
		lease.leaseEnd = Max(now+terms.TTL, lease.heldUntil)
	case isDue && renews:
		lease.leaseEnd = Max(lease.leaseEnd, Min(now+terms.TTL, lease.renewUntil))
	case !lease.isHere:
	case !lease.isCutShort():
		// A renewal may have succeeded since it became due.
		if lease.isAsking, lease.askAt = false, Never; renews {
			lease.askAt = lease.renewAt
			s.review(lease)
		}
		return entry, false
	}
	// A move does not prolong the lock.
	entry.TTL = wire.Duration(Max(lease.leaseEnd-now, ttlMin))
	return entry, true
}

// beginBatch puts a request into the outbox, to which the rest of the turn adds.
func (s *Leases) beginBatch(link *Link, first *Lease) *batch {
	b := &batch{body: wire.Body{Who: first.Who, Binds: first.bindsTo(link), Extras: new(wire.Extras)}}
	sentAt, needs := s.timers.Now, &s.chooser.needs
	needs.stalledSince = Min(needs.stalledSince, sentAt)
	link.ask("renew-many", &b.body, func(reply *wire.Reply) {
		if link.renewing -= len(b.leases); link != s.chooser.active {
			return
		}
		results := reply.Locks
		if len(results) != len(b.leases) {
			// A refusal of the batch says nothing about its locks.
			results = make([]wire.Item, len(b.leases))
		}
		for i, lease := range b.leases {
			if outcome := results[i].Outcome; outcome == "ok" || outcome == "not-held" {
				needs.stalledSince = Never
			}
			lease.isAsking = false
			s.onResult(lease, sentAt, &results[i].Result, true)
			s.shared.onRenewedAlone(lease, sentAt)
		}
	})
	return b
}

func (s *Leases) onNotices(reply *wire.Reply) {
	if s.listenAt = s.timers.Now; !reply.IsOK() {
		s.listenAt += noticesPause
	}
	for i := range reply.Notices {
		if lease := s.byToken[reply.Notices[i].Token]; lease != nil {
			s.onResult(lease, 0, &reply.Notices[i].Result, false)
			s.shared.detach(lease)
			s.renewAtOnce(lease)
		}
	}
}
