package cachalot

import (
	"context"
	"net"
	"strings"
	"sync"
	"time"

	"example.com/cachalot/internal/boottime"
)

const (
	idleConnectionsMax = 4 // for each agent
	probeInterval      = 500 * time.Millisecond
	// An agent that is not ready for longer than an election is given up.
	unreadyProbesMax = 4
)

// agent is one entry of a coordinator's list.
type agent struct {
	sockets []string // the paths to try, if it is local
	address string   // HOST:PORT, if it is not

	mutex  sync.Mutex
	idle   []*connection
	closed bool

	probing  chan struct{} // a semaphore for the following fields
	probedAt time.Duration
	silent   bool
	unready  int // consecutive probes
}

func newAgent(sockets []string, address string) *agent {
	return &agent{sockets: sockets, address: address, probing: make(chan struct{}, 1)}
}

// parseAgents reads a comma-separated list of socket paths and HOST:PORT.
func parseAgents(list string) ([]*agent, *Error) {
	var agents []*agent
	for _, name := range strings.Split(list, ",") {
		switch name = strings.TrimSpace(name); {
		case name == "":
		case strings.Contains(name, "/") || !strings.Contains(name, ":"):
			agents = append(agents, newAgent([]string{name}, ""))
		default:
			if _, _, err := net.SplitHostPort(name); err != nil {
				return nil, failure(ErrInvalid, "%v", err)
			}
			agents = append(agents, newAgent(nil, name))
		}
	}
	return agents, nil
}

func (a *agent) isLocal() bool { return a.address == "" }

// connect returns an idle connection, or a new one.
func (a *agent) connect(ctx context.Context, c *Coordinator) (*connection, *Error) {
	if idle := a.takeIdle(); idle != nil {
		return idle, nil
	}
	var socket net.Conn
	var err *Error
	if a.isLocal() {
		socket, err = dialLocal(ctx, a.sockets, c.agentUser)
	} else {
		socket, err = dialRemote(ctx, a.address, &c.config)
	}
	if err != nil {
		return nil, err
	}
	return newConnection(socket), nil
}

func (a *agent) takeIdle() *connection {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	for len(a.idle) > 0 {
		last := a.idle[len(a.idle)-1]
		a.idle = a.idle[:len(a.idle)-1]
		if last.isIdle() {
			return last
		}
		last.socket.Close()
	}
	return nil
}

// recycle keeps or closes a connection on which no lock depends.
func (a *agent) recycle(c *connection) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	if a.closed || !c.isIdle() || len(a.idle) == idleConnectionsMax {
		c.socket.Close()
		return
	}
	a.idle = append(a.idle, c)
}

func (a *agent) close() {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	for _, c := range a.idle {
		c.socket.Close()
	}
	a.idle, a.closed = nil, true
}

// seemsDown tells a waiter whether its agent is stopped or cut off from the
// cluster; on the waiter's connection, both look like a lock that is still held.
// All waiters share one probe.
func (a *agent) seemsDown(ctx context.Context, c *Coordinator) bool {
	select {
	case a.probing <- struct{}{}:
		defer func() { <-a.probing }()
	case <-ctx.Done():
		return false
	}
	if boottime.Now()-a.probedAt >= probeInterval {
		status, err := a.probe(ctx, c)
		if ctx.Err() != nil {
			return false
		}
		a.probedAt = boottime.Now()
		a.silent = err != nil && err.Reason == ErrUnavailable
		if a.unready++; err != nil || status.isReady {
			a.unready = 0
		}
	}
	return a.silent || a.unready >= unreadyProbesMax
}

func (a *agent) probe(ctx context.Context, c *Coordinator) (*reply, *Error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	connection, err := a.connect(ctx, c)
	if err != nil {
		return nil, err
	}
	defer a.recycle(connection)
	connection.send(pathStatus, nil)
	return connection.receive(ctx)
}
