package holder

import (
	"fmt"
	"strings"
	"time"

	"example.com/cachalot/internal/wire"
)

const (
	linksPerAgentMax = 3
	// The next attempt begins beside one that has taken so long (RFC 8305).
	dialStagger = 400 * time.Millisecond
	// An attempt may make room for another after this time, which doubles twice.
	dialPatience = 1500 * time.Millisecond
	// After all agents have failed. It doubles three times.
	dialPause       = 50 * time.Millisecond
	unreadyInterval = 100 * time.Millisecond
	recountInterval = 400 * time.Millisecond
	// No lock is valid for longer without its cluster.
	validityMax = time.Minute
	// With so many locks in open renewals, the client is behind (rule 4.2).
	behindFrom = 512
	// With so many, further locks wait for their renewal (rule 4.3).
	renewingMax = 4096
	// The next renewal would wait behind the requests that follow the last one answered.
	aheadMax         = 1024
	deferredInterval = time.Second
)

// Handler takes a reply.
type Handler func(*wire.Reply)

// Peer is what the driver knows of the other end of a link.
type Peer struct {
	IsLocal   bool
	Addresses int // that its name has
}

// Target is the address of a failed attempt, and all that its name has in that IP family.
// The other family leads to the same agents, or to none, as ::1 of localhost often does.
type Target struct {
	Address string
	Family  []string
}

type agentAddress struct {
	agent   int
	address string
}

// Link is one connection. The driver opens it, and sends what Outbox holds.
type Link struct {
	Agent  int
	Outbox []wire.Request
	Target Target // set by the driver before OnDisconnected
	// IsClosed says that it is no longer among the chooser's links.
	IsClosed bool

	peer                         Peer
	pending                      map[int64]Handler
	lastID, lastAnsweredID       int64
	hello                        *wire.Reply
	openedAt, greetedAt, heardAt time.Duration
	unreadySince                 time.Duration
	awaitsHello                  bool
	renewing                     int           // the locks that open renewals list
	acquireAt                    time.Duration // when the next deferred acquire may pass
}

// IsReady reports whether the agent can grant locks.
func (l *Link) IsReady() bool { return l.unreadySince == Never }

func (l *Link) ask(route string, body *wire.Body, onReply Handler) {
	l.lastID++
	l.pending[l.lastID] = onReply
	isFirstCaller := l.hello != nil && l.hello.Caller == body.FirstCaller
	l.Outbox = append(l.Outbox, wire.Request{ID: l.lastID, Route: route, Body: body, IsFirstCaller: isFirstCaller})
}

// admitAcquire reports whether a new acquire may be sent now. If so, it counts as sent.
func (l *Link) admitAcquire(now time.Duration) bool {
	if l.renewing >= behindFrom || l.lastID-l.lastAnsweredID >= aheadMax {
		if now < l.acquireAt {
			return false
		}
		l.acquireAt = now + deferredInterval
	}
	return true
}

// needs is what the client's locks and calls ask of an agent.
type needs struct {
	isBusy       bool
	span         time.Duration  // the shortest promise for a lock
	stalledSince time.Duration  // since when no renewal was confirmed
	immovable    map[int64]bool // locks that only that member can renew or release
	member       string

	// Until then a lock may await its release, although none is held.
	firstLeasesEnd time.Duration
}

// clusterPin keeps the client with one cluster. A recovery changes a cluster's
// id, so the client follows a member that it knows, or any agent of the same
// cluster name once none of its locks can be valid.
type clusterPin struct {
	unreachableSince time.Duration
	cluster          string
	name             *string
	members          map[string]bool
}

func (p *clusterPin) objection(now time.Duration, agent int, hello *wire.Reply) string {
	if p.name != nil && *p.name != hello.ClusterName {
		return fmt.Sprintf("it belongs to cluster %q, but this client uses %q", hello.ClusterName, *p.name)
	}
	maySucceed := p.members[memberAt(agent, hello)] || p.unreachableSince+validityMax <= now
	if p.cluster != "" && p.cluster != hello.Cluster && !maySucceed {
		if hello.Cluster == "" {
			return "it has not joined the cluster"
		}
		return "it belongs to another cluster"
	}
	return ""
}

// note takes a hello without objection. Only the member in use decides the
// cluster, because only it grants locks.
func (p *clusterPin) note(agent int, hello *wire.Reply, isUsed bool) {
	p.name = &hello.ClusterName
	if isUsed && hello.Cluster != "" {
		p.cluster = hello.Cluster
	}
	if p.cluster != "" && hello.Cluster == p.cluster {
		p.members[memberAt(agent, hello)] = true
	}
}

func memberAt(agent int, hello *wire.Reply) string { return fmt.Sprint(agent, " ", hello.MemberName) }

// Chooser chooses the connection on which a client sends its requests, and keeps
// it until it has found a better one (contract.md, section 3).
type Chooser struct {
	// Links are the connections that the driver keeps open.
	Links []*Link
	// Recount, if set, has the driver resolve an entry of the list again, and count its addresses so far.
	Recount func(agent int) int

	active    *Link
	member    string // of active, also after its end
	entry     string // its memberAt
	needs     needs
	names     []string
	timers    *Timers
	onChange  func()
	pin       clusterPin
	problems  []string
	distrust  map[int]string // the outcomes that a retry will not change, by agent
	untrusted map[agentAddress]bool
	nextAgent int
	failures  int
	abandoned int
	addresses int
	dialAt    time.Duration
	recountAt time.Duration
	roundTrip time.Duration
}

func newChooser(names []string, timers *Timers, onChange func()) *Chooser {
	return &Chooser{
		needs:     needs{span: Never, stalledSince: Never, immovable: map[int64]bool{}},
		names:     names,
		timers:    timers,
		onChange:  onChange,
		pin:       clusterPin{unreachableSince: Never, members: map[string]bool{}},
		problems:  make([]string, len(names)),
		distrust:  map[int]string{},
		untrusted: map[agentAddress]bool{},
		addresses: 1,
	}
}

// OnConnected reports that the driver has opened a link.
func (c *Chooser) OnConnected(link *Link, peer Peer) {
	link.peer = peer
	c.noteAddresses(peer.Addresses)
	c.greet(link)
}

// OnReply takes a response.
func (c *Chooser) OnReply(link *Link, id int64, reply *wire.Reply) {
	handler := link.pending[id]
	if handler == nil || link.IsClosed {
		return
	}
	delete(link.pending, id)
	if id > link.lastAnsweredID {
		link.lastAnsweredID = id
	}
	handler(reply)
	link.heardAt = c.timers.Now
	if reply.Outcome == "leaving" {
		link.unreadySince = -Never
	}
}

// OnDisconnected reports that a link has failed. distrust is the outcome for the
// calls if a retry will not help, and otherwise empty.
func (c *Chooser) OnDisconnected(link *Link, problem, distrust string) {
	if link.IsClosed {
		return
	}
	c.dismiss(func(each *Link) bool { return each == link })
	c.problems[link.Agent] = problem
	if link == c.active {
		// An agent that drops each connection after its hello is not hurried.
		c.dialAt, c.active = link.openedAt+dialPause, nil
		c.onChange()
		return
	}
	c.noteAddresses(len(link.Target.Family))
	c.untrusted[agentAddress{link.Agent, link.Target.Address}] = distrust != ""
	for _, each := range link.Target.Family {
		if !c.untrusted[agentAddress{link.Agent, each}] {
			distrust = ""
		}
	}
	if delete(c.distrust, link.Agent); distrust != "" {
		c.distrust[link.Agent] = distrust
	}
	c.failures++
	c.dialAt = c.timers.Now
	if round := len(c.names) * c.addresses; c.failures%round == 0 {
		c.dialAt += doubled(dialPause, c.failures/round-1, 3)
	}
}

// problem says why there is no agent that is ready, if there is none.
func (c *Chooser) problem() string {
	link := c.active
	if link != nil && link.IsReady() && c.silentAt(link) > c.timers.Now {
		return ""
	}
	var parts []string
	for agent, problem := range c.problems {
		if link != nil && link.Agent == agent && !link.IsReady() {
			problem = "it is not ready; see `cachalot status`"
			if link.hello.Text != "" {
				problem = "it is not ready: " + wire.Printable(link.hello.Text)
			}
		} else if problem == "" {
			problem = "no answer"
		}
		parts = append(parts, fmt.Sprintf("the agent at %s: %s", c.names[agent], problem))
	}
	return strings.Join(parts, "; ")
}

// takeDistrust returns a refusal, once, if no agent can be used with these credentials.
func (c *Chooser) takeDistrust() *wire.Reply {
	if len(c.distrust) < len(c.names) || c.active != nil {
		return nil
	}
	outcome := c.distrust[0]
	c.distrust, c.untrusted = map[int]string{}, map[agentAddress]bool{}
	return wire.Failure(0, outcome, c.problem())
}

// flush greets and dials as necessary, and returns when it must be called again.
func (c *Chooser) flush() time.Duration {
	now, link := c.timers.Now, c.active
	if !c.needs.isBusy {
		c.dismiss(c.isCandidate)
		return Never
	}
	greetAt := Never
	if link != nil && !link.awaitsHello {
		if greetAt = link.greetedAt + unreadyInterval; link.IsReady() {
			greetAt = link.greetedAt + c.patience()
		}
		if greetAt <= now {
			c.greet(link)
			greetAt = Never
		}
	}
	if link != nil && link.IsReady() && now < c.silentAt(link) {
		c.pin.unreachableSince = Never
	} else {
		c.pin.unreachableSince = Min(c.pin.unreachableSince, now)
	}
	recountAt := c.lookForAddresses()
	if failingAt := c.failingAt(); failingAt > now {
		c.dismiss(c.isCandidate)
		return Min(greetAt, Min(failingAt, recountAt))
	}
	if c.dialAt <= now {
		c.dial()
	}
	return Min(greetAt, c.dialAt)
}

// lookForAddresses notices that the only name has gained an address, and returns
// when to look again.
func (c *Chooser) lookForAddresses() time.Duration {
	if c.active == nil || c.Recount == nil || len(c.names)*c.addresses > 1 {
		return Never
	}
	if dueAt := Max(c.unfitAt(c.active), c.recountAt); dueAt > c.timers.Now {
		return dueAt
	}
	c.noteAddresses(c.Recount(0))
	c.recountAt = c.timers.Now + recountInterval
	return c.recountAt
}

func (c *Chooser) noteAddresses(count int) {
	if count > c.addresses {
		c.addresses = count
	}
}

func (c *Chooser) isCandidate(link *Link) bool { return link != c.active }

func (c *Chooser) patience() time.Duration {
	return Min(Max(c.needs.span/8, 100*time.Millisecond), time.Second) + 2*c.roundTrip
}

func (c *Chooser) silentAt(link *Link) time.Duration {
	if !link.awaitsHello {
		return Never
	}
	return Max(link.greetedAt, link.heardAt) + c.patience()
}

func (c *Chooser) failingAt() time.Duration {
	link := c.active
	if link == nil {
		return -Never
	}
	if len(c.needs.immovable) > 0 || len(c.names)*c.addresses == 1 {
		return c.silentAt(link)
	}
	return Min(c.silentAt(link), c.unfitAt(link))
}

// unfitAt returns from when another member would serve better.
func (c *Chooser) unfitAt(link *Link) time.Duration {
	patience := c.patience()
	// Slow hellos must leave the time to move a short lease.
	stall := Min(2*patience, Max(c.needs.span/8*3, 200*time.Millisecond))
	return Min(link.unreadySince+patience, c.needs.stalledSince+stall)
}

func (c *Chooser) greet(link *Link) {
	link.awaitsHello, link.greetedAt = true, c.timers.Now
	link.ask("hello", &wire.Body{}, func(reply *wire.Reply) { c.onHello(link, reply) })
}

// A restart without state changes the id of a member, but not its entry.
func (c *Chooser) isLastMember(link *Link, hello *wire.Reply) bool {
	return hello.ID == c.member || c.entry == memberAt(link.Agent, hello)
}

func (c *Chooser) objection(link *Link, hello *wire.Reply) string {
	switch {
	case !hello.IsOK():
		return fmt.Sprintf("it answers %d: %s", hello.Status, wire.Printable(hello.Text))
	case link == c.active:
	case len(c.needs.immovable) > 0 && hello.ID != c.needs.member:
		return "a lock of this client is not portable, so only its agent can serve it"
	case c.pin.cluster == "" && !c.isLastMember(link, hello) && (c.needs.span != Never || c.timers.Now < c.needs.firstLeasesEnd):
		// An agent has granted a lock before it named its cluster.
		return "the cluster of this client's locks is not known yet"
	}
	return c.pin.objection(c.timers.Now, link.Agent, hello)
}

func (c *Chooser) onHello(link *Link, hello *wire.Reply) {
	now, present := c.timers.Now, c.active
	isWanted := c.failingAt() <= now
	link.awaitsHello = false
	if hello.IsTransient() && link == present {
		link.unreadySince = Min(link.unreadySince, now)
		return
	}
	if objection := c.objection(link, hello); objection != "" {
		c.OnDisconnected(link, objection, "")
		return
	}
	switch {
	case hello.Ready:
		link.unreadySince = Never
	case link.hello == nil: // an agent that was never ready gets no patience
		link.unreadySince = -Never
	default:
		link.unreadySince = Min(link.unreadySince, now)
	}
	link.hello = hello
	c.pin.note(link.Agent, hello, hello.ID == c.member)
	switch {
	case link == present:
		c.roundTrip = Min(now-link.greetedAt, time.Second/2)
	case present == nil, c.silentAt(present) <= now, isWanted && hello.Ready && hello.ID != present.hello.ID:
		c.activate(link)
	default:
		c.OnDisconnected(link, "", "")
	}
}

func (c *Chooser) activate(link *Link) {
	c.pin.note(link.Agent, link.hello, true)
	c.active, c.member = link, link.hello.ID
	c.entry = memberAt(link.Agent, link.hello)
	c.dismiss(c.isCandidate)
	c.nextAgent = (link.Agent + 1) % len(c.names)
	c.failures, c.abandoned, c.dialAt = 0, 0, c.timers.Now
	c.problems = make([]string, len(c.names))
	c.distrust, c.untrusted = map[int]string{}, map[agentAddress]bool{}
	c.onChange()
}

func (c *Chooser) dismiss(isUnwanted func(*Link) bool) {
	kept := c.Links[:0]
	for _, link := range c.Links {
		if link.IsClosed = isUnwanted(link); !link.IsClosed {
			kept = append(kept, link)
		}
	}
	c.Links = kept
}

func (c *Chooser) dial() {
	now, agent := c.timers.Now, c.nextAgent
	c.nextAgent, c.dialAt = (agent+1)%len(c.names), now+dialStagger
	var oldest *Link
	count := 0
	for _, link := range c.Links {
		if link.Agent == agent {
			if count++; oldest == nil && link != c.active {
				oldest = link
			}
		}
	}
	if count >= linksPerAgentMax {
		if now-oldest.openedAt < doubled(dialPatience, c.abandoned, 2) {
			// The next attempt must not go to an address that the name has lost meanwhile.
			if c.Recount != nil {
				c.Recount(agent)
			}
			return
		}
		c.abandoned++
		c.dismiss(func(each *Link) bool { return each == oldest })
	}
	c.Links = append(c.Links, &Link{Agent: agent, pending: map[int64]Handler{}, openedAt: now, unreadySince: Never})
}
