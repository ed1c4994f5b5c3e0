package cachalot

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"example.com/cachalot/internal/boottime"
	"example.com/cachalot/internal/holder"
	"example.com/cachalot/internal/wire"
)

// How soon the contexts of expired locks end after a suspend, during which Go's
// timers stand still.
const suspendPoll = 50 * time.Millisecond

// carrier carries the requests of one link. send neither blocks nor keeps the slice.
type carrier interface {
	send([]wire.Request)
}

// route is the driver's side of a link.
type route struct {
	carrier carrier // nil until it is connected
	cancel  context.CancelFunc
}

// driver drives a holder with connections and a clock. Whichever goroutine has
// an event runs the holder, under the mutex.
type driver struct {
	mutex     sync.Mutex
	holder    *holder.Holder
	now       func() time.Duration
	log       *logger
	outages   outages
	routes    map[*holder.Link]*route
	open      func(context.Context, *holder.Link)
	later     []func() // events that arose within a turn
	timer     *time.Timer
	wakeAt    time.Duration
	onStop    func()        // may be nil
	afterTurn func()        // may be nil
	stopped   chan struct{} // closed when the holder is closed and has cleaned up

	inbox       inbox
	danger      danger
	wasAnswered atomic.Bool // an agent has served a request, if only a hello

	onFailure func()        // tells the holders; nil until there is one
	failed    chan struct{} // closed when a panic has left the holder halfway through a change
}

func newDriver(names []string, config *Config) *driver {
	var secret [16]byte
	if _, err := rand.Read(secret[:]); err != nil {
		panic("cachalot: no random numbers: " + err.Error())
	}
	core := holder.Config{Agents: names, Timeout: config.Timeout, Secret: hex.EncodeToString(secret[:]), Slack: boottime.Granularity}
	d := &driver{holder: holder.New(core), routes: map[*holder.Link]*route{}, wakeAt: holder.Never, stopped: make(chan struct{})}
	d.failed, d.log = make(chan struct{}), &logger{logf: config.Logf}
	d.now, d.outages = boottime.Now, outages{timeout: config.Timeout, log: d.log}
	d.timer = time.AfterFunc(holder.Never, func() { d.do(func() { d.wakeAt = holder.Never }) })
	d.timer.Stop()
	d.danger.reset()
	return d
}

// post has an event run in the next turn, perhaps by another goroutine. It is for
// callers that then wait for a reply. One read wakes many of them, and their next
// requests share a turn, with its reading of the clock and its write.
func (d *driver) post(event func()) {
	if isFirst := d.inbox.add(event); isFirst {
		runtime.Gosched()
		d.do(func() {})
	}
}

// do runs the posted events and this one, and then carries out what the holder
// wants. After a failure it does nothing.
func (d *driver) do(event func()) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if d.hasFailed() {
		return
	}
	// A panic goes on, but the program may recover from it, as net/http does.
	isComplete := false
	defer func() {
		if !isComplete {
			d.fail()
		}
	}()
	d.turn(event)
	isComplete = true
}

func (d *driver) hasFailed() bool {
	select {
	case <-d.failed:
		return true
	default:
		return false
	}
}

// fail ends all calls and locks without the holder. The locks may still be in use, so the
// lifeline stays open.
func (d *driver) fail() {
	close(d.failed)
	d.danger.enter() // for good, which wakes the releases
	if d.onFailure != nil {
		d.onFailure()
	}
	for _, r := range d.routes {
		r.cancel()
	}
}

func (d *driver) turn(event func()) {
	// In this order, so that no event sees a time from before it was posted.
	posted := d.inbox.take()
	now := d.now()
	d.holder.Timers.Now = now
	for i, each := range posted {
		posted[i] = nil
		each()
	}
	event()
	deadline := d.flush()
	for len(d.later) > 0 {
		events := d.later
		d.later = nil
		for _, each := range events {
			each()
		}
		deadline = d.flush()
	}
	d.outages.look(d.holder)
	if d.afterTurn != nil {
		d.afterTurn()
	}
	if d.holder.IsIdle() {
		if d.holder.IsClosed {
			d.stop()
		}
		return
	}
	if d.holder.Leases.Count() > 0 {
		deadline = holder.Min(deadline, now+suspendPoll)
	}
	if deadline < d.wakeAt || d.wakeAt < now-suspendPoll {
		d.wakeAt = deadline
		d.timer.Reset(deadline - now)
	}
}

func (d *driver) flush() time.Duration {
	deadline := d.holder.Flush()
	for _, link := range d.holder.Chooser.Links {
		if r := d.routes[link]; r == nil {
			ctx, cancel := context.WithCancel(context.Background())
			d.routes[link] = &route{cancel: cancel}
			d.open(ctx, link)
		} else if len(link.Outbox) > 0 {
			r.carrier.send(link.Outbox)
			link.Outbox = emptied(link.Outbox)
		}
	}
	if len(d.routes) > len(d.holder.Chooser.Links) {
		for link, r := range d.routes {
			if link.IsClosed {
				r.cancel()
				delete(d.routes, link)
			}
		}
	}
	return deadline
}

// emptied returns a slice for reuse, which keeps its former elements alive no longer.
func emptied[T any](slice []T) []T {
	var zero T
	for i := range slice {
		slice[i] = zero
	}
	return slice[:0]
}

func (d *driver) stop() {
	select {
	case <-d.stopped:
	default:
		for _, r := range d.routes {
			r.cancel()
		}
		d.timer.Stop()
		if d.onStop != nil {
			d.onStop()
		}
		close(d.stopped)
	}
}

func (d *driver) awaitStop(limit time.Duration) (isStopped bool) {
	timeout := time.NewTimer(limit)
	defer timeout.Stop()
	select {
	case <-d.stopped:
		return true
	case <-d.failed:
		return true
	case <-timeout.C:
		return false
	}
}

func (d *driver) keepsLocks() bool {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	return d.holder.Leases.Count() > 0
}

// attach needs the mutex.
func (d *driver) attach(link *holder.Link, c carrier, peer holder.Peer) {
	if !link.IsClosed {
		d.routes[link].carrier = c
		d.holder.Chooser.OnConnected(link, peer)
	}
}

// serve connects a link to an agent, and passes its responses on until ctx ends.
func (d *driver) serve(ctx context.Context, link *holder.Link, a *agent) {
	deliver := func(responses []wire.Response) {
		d.do(func() {
			for _, each := range responses {
				if !d.wasAnswered.Load() && each.Body.IsOK() {
					d.wasAnswered.Store(true)
				}
				d.holder.Chooser.OnReply(link, each.ID, each.Body)
			}
		})
	}
	c, address, err := a.connect(ctx)
	if err == nil {
		err = c.upgrade(a.openLifeline())
	}
	if err == nil {
		s := newStream(c)
		d.do(func() { d.attach(link, s, holder.Peer{IsLocal: a.isLocal(), Addresses: c.addresses}) })
		err = s.run(deliver)
	}
	problem, distrust := err.Error(), ""
	var final *Error
	if errors.As(err, &final) {
		if problem, distrust = final.Detail, outcomeUntrusted; final.Reason == ErrInvalid {
			distrust = outcomeMisconfigured
		}
	}
	d.do(func() {
		link.Target = a.targetOf(address)
		d.holder.Chooser.OnDisconnected(link, problem, distrust)
	})
}

// call runs the call that prepare returns, until it is answered or ctx ends.
// prepare may instead see to the answer itself, and return nil.
func (d *driver) call(ctx context.Context, prepare func(onDone holder.Handler) *holder.Call) (*wire.Reply, *Error) {
	if ctx.Err() != nil {
		return nil, &Error{Reason: ctx.Err()}
	}
	if d.hasFailed() {
		return nil, afterPanic(false)
	}
	replies := newReplies()
	var call *holder.Call
	d.post(func() {
		if call = prepare(replies.put); call != nil {
			d.holder.Begin(call)
		}
	})
	return d.await(ctx, replies, func() {
		if call != nil {
			d.holder.Calls.Abandon(call)
		}
	})
}

// await waits for the reply. When ctx ends, it calls abandon, which must cause one.
func (d *driver) await(ctx context.Context, replies replies, abandon func()) (*wire.Reply, *Error) {
	var reply *wire.Reply
	var inDanger <-chan struct{}
	if ctx == untilDanger {
		inDanger = d.danger.begun()
	}
	select {
	case reply = <-replies:
	case <-inDanger:
		d.do(func() {}) // the call begins, and may be answered without the cluster
		if d.hasFailed() {
			return nil, afterPanic(true)
		}
		if reply = notAwaited(); len(replies) > 0 {
			reply = <-replies
		}
	case <-d.failed:
		return nil, afterPanic(true)
	case <-ctx.Done():
		isAbandoned := false
		d.do(func() {
			if isAbandoned = len(replies) == 0; isAbandoned {
				abandon()
			}
		})
		if d.hasFailed() {
			return nil, afterPanic(true)
		}
		if reply = <-replies; isAbandoned {
			err := toError(reply)
			err.Reason = ctx.Err()
			return nil, err
		}
	}
	if !reply.IsOK() {
		return nil, toError(reply)
	}
	return reply, nil
}

// replies takes the one reply to a call.
type replies chan *wire.Reply

func newReplies() replies { return make(replies, 1) }

func (r replies) put(reply *wire.Reply) { r <- reply }
