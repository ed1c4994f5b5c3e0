package holder

import (
	"time"

	"example.com/cachalot/internal/wire"
)

const retryPause = 50 * time.Millisecond // it doubles four times

const deferredText = "this client has deferred the acquire so that no renewal is late; ask for fewer locks at a time, or use longer leases"

// Open requests on a link, beyond which all calls, and those that wait, are held
// back. The agent refuses any request beyond 16,384, even a renewal.
var openMax = [2]int{12000, 7000}

// The values of Call.decisive.
var (
	decisiveForAcquire = []string{"held", "timed-out", "deadlock"}
	decisiveForLease   = []string{"not-held"}
)

// Call is one request with its retries.
type Call struct {
	Route    string
	Body     wire.Body
	AnswerBy time.Duration
	OnDone   Handler

	Waits     bool // the agent may withhold its answer
	HasEffect bool
	IsOnce    bool // it must not be sent again after it may have taken effect
	// Prepare completes the next copy. False: it cannot be sent yet, and each flush asks again. May be nil.
	Prepare func(*Link, *wire.Body) bool

	isCleanUp bool     // it goes on although no agent trusts the client, or that is closed
	addsLock  bool     // its first copy waits for renewals
	decisive  []string // answers that hold whatever became of earlier copies
	onRefusal Handler  // before a retry; it may finish the call

	number          int64 // zero unless it is open
	previous, next  *Call // in Calls.open
	link            *Link // where a copy is open
	sentAs          int64 // the id of that copy
	sentAt          time.Duration
	wasSent         bool
	isDeferred      bool
	isInDoubt       bool // an earlier copy may have had an effect
	refusal         *wire.Reply
	retries         int
	deadline, pause Timer
}

func (c *Call) queue() int {
	if c.Waits {
		return 1
	}
	return 0
}

func (c *Call) isDecidedBy(reply *wire.Reply) bool {
	for _, outcome := range c.decisive {
		if reply.Outcome == outcome {
			return true
		}
	}
	return reply.IsOK()
}

// Calls repeats requests until each has one true answer (contract.md, section 2).
type Calls struct {
	timers  *Timers
	chooser *Chooser
	open    callList
	last    int64
	queues  [2][]*Call
	blocked []*Call // those that could not be prepared
	// The new acquires that wait for renewals (rule 4.2).
	deferred []*Call
}

func (c *Calls) begin(call *Call) {
	c.last++
	call.number = c.last
	c.open.add(call)
	c.timers.Set(&call.deadline, call.AnswerBy, func() { c.GiveUp(call) })
	c.enqueue(call)
}

// Finish answers a call, unless it has been answered.
func (c *Calls) Finish(call *Call, reply *wire.Reply) {
	if call.number == 0 {
		return
	}
	c.open.remove(call)
	c.timers.Stop(&call.deadline)
	c.timers.Stop(&call.pause)
	if call.Route == "events" && call.link != nil {
		call.link.ask("withdraw", &wire.Body{Extras: &wire.Extras{ID: call.sentAs}}, func(*wire.Reply) {})
	}
	call.isInDoubt = call.isInDoubt || call.HasEffect && call.link != nil
	call.number, call.link = 0, nil
	if !reply.IsOK() {
		copied := *reply
		if copied.Effect = "refused"; call.isInDoubt && !call.isDecidedBy(reply) || call.HasEffect && reply.IsUnknown() {
			copied.Effect = "unknown"
		}
		reply = &copied
	}
	call.OnDone(reply)
}

// GiveUp ends a call with the reason why it has no answer yet.
func (c *Calls) GiveUp(call *Call) { c.Finish(call, c.Explain(call)) }

// Abandon ends a call at its caller's wish. A wait at a working agent is not
// overdue, so its reply names no problem.
func (c *Calls) Abandon(call *Call) {
	if call.Waits && !call.isDeferred && call.refusal == nil && c.chooser.problem() == "" {
		c.Finish(call, wire.Failure(0, "unavailable", ""))
		return
	}
	c.GiveUp(call)
}

// Explain says why a call has no answer yet.
func (c *Calls) Explain(call *Call) *wire.Reply {
	problem := c.chooser.problem()
	if problem == "" && call.refusal != nil {
		return call.refusal
	}
	if problem == "" && call.isDeferred {
		problem = deferredText
	} else if problem == "" {
		problem = "no answer from the agent in time"
	} else if link := c.chooser.active; call.refusal != nil && link != nil && link.hello.Text == "" {
		// Only a refusal names a state such as a quarantine.
		problem += "; last refusal: " + wire.Printable(call.refusal.Text)
	}
	return wire.Failure(0, "unavailable", problem)
}

func (c *Calls) refuseAll(reply *wire.Reply) {
	for _, call := range c.open.inOrder() {
		if !call.isCleanUp {
			c.Finish(call, reply)
		}
	}
}

func (c *Calls) onLinkChanged() {
	c.queues, c.blocked, c.deferred = [2][]*Call{}, nil, nil
	for _, call := range c.open.inOrder() {
		call.isInDoubt = call.isInDoubt || call.HasEffect && call.link != nil
		call.link, call.retries, call.isDeferred = nil, 0, false
		c.timers.Stop(&call.pause)
		if call.isInDoubt && call.IsOnce {
			c.Finish(call, wire.Unknown("the connection broke"))
		} else {
			c.enqueue(call)
		}
	}
}

func (c *Calls) enqueue(call *Call) { c.queues[call.queue()] = append(c.queues[call.queue()], call) }

func (c *Calls) flush() {
	link, blocked := c.chooser.active, c.blocked
	c.blocked = nil
	for _, call := range blocked {
		if call.number != 0 {
			c.sendOrDefer(call, link)
		}
	}
	for len(c.deferred) > 0 {
		call := c.deferred[0]
		if call.number != 0 && !c.admit(call, link) {
			break
		}
		c.deferred[0], c.deferred, call.isDeferred = nil, c.deferred[1:], false
		if call.number != 0 {
			c.send(call, link)
		}
	}
	for i := range c.queues {
		for len(c.queues[i]) > 0 {
			call := c.queues[i][0]
			if call.number != 0 && (link == nil || len(link.pending) >= openMax[i]) {
				break
			}
			c.queues[i][0], c.queues[i] = nil, c.queues[i][1:]
			if call.number != 0 {
				c.sendOrDefer(call, link)
			}
		}
	}
}

// admit reports whether a new acquire may be sent now.
func (c *Calls) admit(call *Call, link *Link) bool {
	return len(link.pending) < openMax[call.queue()] && link.admitAcquire(c.timers.Now)
}

func (c *Calls) sendOrDefer(call *Call, link *Link) {
	if call.addsLock && !call.wasSent && !c.admit(call, link) {
		c.deferred, call.isDeferred = append(c.deferred, call), true
	} else {
		c.send(call, link)
	}
}

func (c *Calls) send(call *Call, link *Link) {
	body := &call.Body
	if call.wasSent {
		// The driver may still be encoding the earlier copy.
		copied := call.Body
		body = &copied
	}
	if call.Prepare == nil || call.Prepare(link, body) {
		call.link, call.sentAt, call.wasSent = link, c.timers.Now, true
		link.ask(call.Route, body, func(reply *wire.Reply) { c.onReply(call, link, reply) })
		call.sentAs = link.lastID
	} else {
		c.blocked = append(c.blocked, call)
	}
}

func (c *Calls) onReply(call *Call, link *Link, reply *wire.Reply) {
	if call.link != link {
		return
	}
	call.link = nil
	call.isInDoubt = call.isInDoubt || call.HasEffect && reply.IsUnknown()
	if !reply.IsTransient() || call.IsOnce && call.isInDoubt {
		c.Finish(call, reply)
		return
	}
	if call.refusal = reply; call.onRefusal != nil {
		if call.onRefusal(reply); call.number == 0 {
			return
		}
	}
	c.timers.Set(&call.pause, c.timers.Now+doubled(retryPause, call.retries, 4), func() { c.enqueue(call) })
	call.retries++
}
