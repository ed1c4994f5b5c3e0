package cachalot

import (
	"context"
	"math/rand"
	"time"
)

const (
	// A stopped agent accepts connections and never answers, so an attempt
	// ends after this time and the next agent is tried.
	attemptTimeout = time.Second
	patienceMax    = 4 * attemptTimeout
	pauseMin       = 10 * time.Millisecond
	pauseMax       = 250 * time.Millisecond
)

// link has the connections of one lock or one read: at most one to each agent.
// It is not safe for concurrent use.
//
// An agent releases a lock when the client closes a local connection that
// carried release_on_disconnect. So until close is called, a link closes such a
// connection only after the agent has. If a request times out, its connection
// is parked, and the next call to that agent first waits for the late answer.
type link struct {
	coordinator *Coordinator
	connections []*connection // by agent
	at          int           // the agent in use
	pinned      bool          // no other agent can serve the lock
	patience    time.Duration // for one attempt; it grows while no agent answers
	onLate      func(*reply)  // receives late answers, if not nil
}

func (c *Coordinator) newLink() *link {
	return &link{
		coordinator: c,
		connections: make([]*connection, len(c.agents)),
		at:          int(c.preferred.Load()),
		patience:    attemptTimeout,
	}
}

func (l *link) agent() *agent { return l.coordinator.agents[l.at] }

// current returns the connection to the agent in use, or nil.
func (l *link) current() *connection { return l.connections[l.at] }

func (l *link) drop() {
	l.current().socket.Close()
	l.connections[l.at] = nil
}

// open returns an idle connection to the agent in use.
func (l *link) open(ctx context.Context) (*connection, *Error) {
	if c := l.current(); c != nil {
		if c.pending != "" {
			late, err := c.receive(ctx)
			if c.pending != "" {
				return nil, failure(ErrUnavailable, "%s", err.Detail)
			}
			if late != nil && l.onLate != nil {
				l.onLate(late)
			}
		}
		if c.isIdle() {
			return c, nil
		}
		if l.agent().isLocal() {
			select {
			case <-c.ended:
			case <-ctx.Done():
				return nil, failure(ErrUnavailable, "%s is closing the connection", c.socket.RemoteAddr())
			}
		}
		l.drop()
	}
	c, err := l.agent().connect(ctx, l.coordinator)
	l.connections[l.at] = c
	return c, err
}

// start sends a request, unless an earlier attempt of it is still unanswered.
// A link has only one acquire and one release, so their paths identify them.
func (l *link) start(ctx context.Context, path string, body object) (*connection, *Error) {
	if c := l.current(); c != nil && c.pending == path && (path == pathAcquire || path == pathRelease || body == nil) {
		return c, nil
	}
	c, err := l.open(ctx)
	if err != nil {
		return nil, err
	}
	if l.agent().isLocal() && (path == pathAcquire || path == pathRenew) {
		body["release_on_disconnect"] = true
	}
	c.send(path, body)
	return c, nil
}

// call makes one attempt at the agent in use.
func (l *link) call(ctx context.Context, timeout time.Duration, path string, body object) (*reply, *Error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	c, err := l.start(ctx, path, body)
	if err != nil {
		return nil, err
	}
	return c.receive(ctx)
}

// advance turns to the next agent.
func (l *link) advance() {
	// A TCP connection may be dead without notice, and no lock depends on it.
	if c := l.current(); c != nil && !l.agent().isLocal() && c.hasWaited(l.coordinator.config.Timeout/2) {
		l.drop()
	}
	if !l.pinned {
		l.at = (l.at + 1) % len(l.connections)
	}
}

// retry repeats attempt at one agent after another until it succeeds, an agent
// gives a final answer, or ctx ends. The error is unknown if any attempt's was.
func (l *link) retry(ctx context.Context, attempt func() *Error) *Error {
	var last Error
	unknown, rejections, pause := false, 0, pauseMin
	l.patience = attemptTimeout
	for count := 1; ctx.Err() == nil; count++ {
		err := attempt()
		if err == nil {
			l.coordinator.preferred.Store(int32(l.at))
			return nil
		}
		unknown = unknown || err.Unknown
		last = *err
		last.Unknown = unknown
		if err.isTransient() {
			rejections = 0
		} else if err.Reason != ErrDenied && err.Reason != ErrInvalid {
			l.coordinator.preferred.Store(int32(l.at))
			return &last
		} else if c := l.current(); c != nil && c.answered {
			return &last
		} else if rejections++; rejections == len(l.connections) {
			return &last // no agent can be connected to with these credentials
		}
		if ctx.Err() != nil {
			break
		}
		l.advance()
		if l.pinned || count%len(l.connections) == 0 {
			sleep(ctx, pause/2+time.Duration(rand.Int63n(int64(pause/2))))
			pause = shortest(2*pause, pauseMax)
			l.patience = shortest(2*l.patience, patienceMax)
		}
	}
	if last.Reason == nil {
		last.Reason = ErrUnavailable
	}
	return &last
}

// close ends the link. With reuse, the caller knows that no lock depends on its
// connections.
func (l *link) close(reuse bool) {
	for i, c := range l.connections {
		if c != nil && reuse {
			l.coordinator.agents[i].recycle(c)
		} else if c != nil {
			c.socket.Close()
		}
		l.connections[i] = nil
	}
}

func sleep(ctx context.Context, length time.Duration) {
	timer := time.NewTimer(length)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}

func shortest(a, b time.Duration) time.Duration {
	if a < b {
		return a
	}
	return b
}

func longest(a, b time.Duration) time.Duration {
	if a > b {
		return a
	}
	return b
}
