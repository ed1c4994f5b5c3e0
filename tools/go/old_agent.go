package cachalot

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync"

	"example.com/cachalot/internal/wire"
)

const (
	upkeepConnectionsMax = 8
	idleConnectionsMax   = 8
	dialsMax             = 4
)

var (
	upkeepRoutes = map[string]bool{"renew": true, "check": true, "release": true}
	readRoutes   = map[string]bool{"lock": true, "locks": true, "events": true, "members": true, "status": true}
)

// oldAgent carries the requests of a link to an agent of 0.9.1, which serves one
// at a time on a connection.
//
// Such an agent frees a lock when the local connection that has acquired or
// renewed it is closed. So the connections for renewals last as long as the
// link, and that of a grant until its release.
type oldAgent struct {
	ctx     context.Context
	agent   *agent
	address string
	deliver func([]wire.Response)
	failed  chan error // when the last connection has ended

	upkeep, idle chan *plainConnection // upkeep has nil for each that is yet to be opened
	dials        chan struct{}

	mutex  sync.Mutex
	count  int
	grants map[int64]*plainConnection
	waits  map[string]context.CancelFunc // by idempotency key
}

type plainResponse struct {
	status int
	body   []byte
}

type plainConnection struct {
	*connection
	responses chan plainResponse // closed when the connection has ended
}

func newOldAgent(ctx context.Context, a *agent, first *connection, deliver func([]wire.Response)) *oldAgent {
	o := &oldAgent{
		ctx: ctx, agent: a, address: first.address, deliver: deliver, failed: make(chan error, 1),
		upkeep: make(chan *plainConnection, upkeepConnectionsMax), idle: make(chan *plainConnection, idleConnectionsMax),
		dials: make(chan struct{}, dialsMax), grants: map[int64]*plainConnection{}, waits: map[string]context.CancelFunc{},
	}
	o.upkeep <- o.adopt(first)
	for len(o.upkeep) < cap(o.upkeep) {
		o.upkeep <- nil
	}
	return o
}

func (o *oldAgent) adopt(c *connection) *plainConnection {
	plain := &plainConnection{c, make(chan plainResponse, 1)}
	o.mutex.Lock()
	defer o.mutex.Unlock()
	o.count++
	go func() {
		status, body, err := c.readResponse()
		for ; err == nil && len(plain.responses) == 0; status, body, err = c.readResponse() {
			plain.responses <- plainResponse{status, body}
		}
		c.close()
		close(plain.responses)
		o.mutex.Lock()
		defer o.mutex.Unlock()
		if o.count--; o.count == 0 && len(o.failed) == 0 {
			o.failed <- fmt.Errorf("the connection has ended: %v", err)
		}
	}()
	return plain
}

func (o *oldAgent) send(requests []wire.Request) {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	for _, request := range requests {
		ctx, cancel := context.WithCancel(o.ctx)
		if key := request.Body.IdempotencyKey; request.Route == "acquire" {
			o.waits[key] = cancel
		} else if withdraw := o.waits[key]; withdraw != nil {
			withdraw()
		}
		go func(request wire.Request) {
			defer cancel()
			reply := o.serve(ctx, request.Route, request.Body)
			o.deliver([]wire.Response{{ID: request.ID, Status: reply.Status, Body: reply}})
		}(request)
	}
}

func (o *oldAgent) serve(ctx context.Context, route string, body *wire.Body) *wire.Reply {
	switch route {
	case "hello":
		return o.exchange(ctx, "status", body)
	case "cancel", "withdraw":
		return wire.OK()
	case "detach":
		return wire.Failure(http.StatusBadRequest, "invalid", "this agent cannot detach a lock; upgrade it")
	case "renew-many":
		reply := wire.OK()
		reply.Locks = make([]wire.Item, len(body.Locks))
		var running sync.WaitGroup
		for i, lock := range body.Locks {
			route, each := "check", wire.BodyOf(lock.Name, wire.Who{})
			if lock.TTL != "" {
				route, each.TTL, each.Binds = "renew", lock.TTL, body.Binds
			}
			running.Add(1)
			go func(result *wire.Result) {
				defer running.Done()
				*result = o.exchange(ctx, route, &each).Result
			}(&reply.Locks[i].Result)
		}
		running.Wait()
		return reply
	}
	return o.exchange(ctx, route, body)
}

// take returns a connection without an open request.
func (o *oldAgent) take(ctx context.Context, isUpkeep bool) (c *plainConnection, err error) {
	if isUpkeep {
		c = <-o.upkeep
	} else {
		select {
		case c = <-o.idle:
		default:
		}
	}
	if c != nil {
		select {
		case <-c.ended:
		default:
			return c, nil
		}
	}
	o.dials <- struct{}{}
	defer func() { <-o.dials }()
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	opened, _, err := o.agent.connect(o.ctx, o.address)
	if err != nil {
		return nil, err
	}
	return o.adopt(opened), nil
}

func (o *oldAgent) recycle(c *plainConnection) {
	select {
	case o.idle <- c:
	default:
		c.close()
	}
}

func (o *oldAgent) exchange(ctx context.Context, route string, body *wire.Body) *wire.Reply {
	c, err := o.take(ctx, upkeepRoutes[route])
	var reply *wire.Reply
	isWithdrawn := false
	if err != nil {
		reply = wire.Failure(0, "unavailable", "cannot connect: "+err.Error())
	} else {
		reply, isWithdrawn = c.exchange(ctx, route, body)
	}
	o.mutex.Lock()
	defer o.mutex.Unlock()
	if route == "acquire" {
		delete(o.waits, body.IdempotencyKey)
	}
	switch {
	case upkeepRoutes[route]:
		o.upkeep <- c
	case c == nil:
	case isWithdrawn:
		c.close()
	case route == "acquire" && reply.IsOK() && o.agent.isLocal():
		o.grants[reply.Token] = c
	default:
		o.recycle(c)
	}
	if granted := o.grants[body.Token]; granted != nil && route == "release" && !reply.IsTransient() {
		delete(o.grants, body.Token)
		o.recycle(granted)
	}
	return reply
}

func (c *plainConnection) exchange(ctx context.Context, route string, body *wire.Body) (reply *wire.Reply, isWithdrawn bool) {
	_, _ = io.WriteString(c.socket, toHTTP(route, body)) // after a failure the read ends too
	var response plainResponse
	select {
	case response = <-c.responses:
	case <-ctx.Done():
		// A grant that is on its way can still be read.
		_ = c.socket.(interface{ CloseWrite() error }).CloseWrite()
		response, isWithdrawn = <-c.responses, true
	}
	reply = wire.NewReply(response.status)
	var status struct {
		*wire.Reply
		Locks      json.RawMessage `json:"locks"` // a number here
		Joined     bool            `json:"joined"`
		HasLeader  bool            `json:"has_leader"`
		HasSession bool            `json:"has_session"`
	}
	var target any = reply
	if route == "status" {
		status.Reply, target = reply, &status
	}
	if json.Unmarshal(response.body, target) != nil {
		return wire.Unknown("the connection broke"), isWithdrawn
	}
	reply.Ready = status.Joined && status.HasLeader && status.HasSession
	return reply, isWithdrawn
}

func toHTTP(route string, body *wire.Body) string {
	content, _ := json.Marshal(body) // strings, numbers and lists cannot fail
	if !readRoutes[route] {
		return fmt.Sprintf("POST /v1/%s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s", route, len(content), content)
	}
	var fields map[string]string
	_ = json.Unmarshal(content, &fields) // a read has only strings
	query := url.Values{}
	for name, value := range fields {
		query.Set(name, value)
	}
	return fmt.Sprintf("GET /v1/%s?%s HTTP/1.1\r\nHost: localhost\r\n\r\n", route, query.Encode())
}
