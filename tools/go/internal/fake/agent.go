package fake

import (
	"sort"
	"strconv"
	"strings"
	"time"

	"example.com/cachalot/internal/holder"
	"example.com/cachalot/internal/wire"
)

// Agent answers the requests of a stream.
type Agent struct {
	table
	deliver  func(id int64, reply *wire.Reply)
	watches  []func() (isAnswered bool)
	news     []wire.Item
	listener holder.Handler
}

// NewAgent returns an agent without locks. It runs within the turns of timers.
func NewAgent(timers *holder.Timers, deliver func(id int64, reply *wire.Reply)) *Agent {
	a := &Agent{deliver: deliver}
	a.table = table{timers: timers, lastToken: time.Now().UnixNano(), locks: map[string]*lock{}, grants: map[int64]*claim{}, claims: map[string]*claim{}, onEvent: a.notify}
	return a
}

// Send takes requests.
func (a *Agent) Send(requests []wire.Request) {
	for _, request := range requests {
		id := request.ID
		respond := func(reply *wire.Reply) { a.deliver(id, reply) }
		if reply := a.serve(request.Route, request.Body.Complete(), respond); reply != nil {
			respond(reply)
		}
	}
}

// Tokens returns those of the holders of key.
func (a *Agent) Tokens(key string) (tokens []int64) {
	for _, each := range a.lock(key).holders {
		tokens = append(tokens, each.token)
	}
	return tokens
}

// Expire ends a grant.
func (a *Agent) Expire(token int64) { a.end(a.grants[token], "expired", "") }

// serve returns nil if it passes the reply to respond later.
func (a *Agent) serve(route string, body *wire.Body, respond holder.Handler) *wire.Reply {
	if refused := check(route, body); refused != nil {
		return refused
	}
	reply, key := wire.OK(), body.ExactKey()
	switch route {
	case "hello":
		reply.MemberName, reply.ID, reply.Cluster, reply.Ready = memberName, memberName, memberName, true
	case "members":
		reply.Members = []wire.Item{{MemberName: memberName, State: "alive", Role: "leader"}}
	case "acquire":
		return a.acquire(body, respond)
	case "cancel":
		a.cancel(body.IdempotencyKey)
	case "withdraw":
	case "renew-many":
		for _, each := range body.Locks {
			renewal := wire.Body{Name: each.Name, Who: body.Who, TTL: each.TTL}
			reply.Locks = append(reply.Locks, wire.Item{Result: a.serveHolder("renew", renewal.Complete()).Result})
		}
	case "notices":
		a.listener = respond
		a.notify()
		return nil
	case "revoke":
		return a.revoke(key, body.Token, string(body.Reason))
	case "lock":
		for _, each := range a.lock(key).queue {
			reply.Waiters = append(reply.Waiters, each.describe(key))
		}
		reply.Locks, reply.Value, reply.Cursor = a.list(key), a.lock(key).value, strconv.Itoa(len(a.history))
	case "locks":
		for key := range a.locks {
			if strings.HasPrefix(key, string(*body.Prefix)) {
				reply.Locks = append(reply.Locks, a.list(key)...)
			}
		}
		sort.SliceStable(reply.Locks, func(i, j int) bool { return reply.Locks[i].ExactKey() < reply.Locks[j].ExactKey() })
	case "events":
		if strings.Trim(body.Cursor, "0123456789") != "" {
			return invalid("the cursor must be one that Get has returned")
		}
		a.watch(body, respond)
		return nil
	default:
		return a.serveHolder(route, body)
	}
	return reply
}

func (a *Agent) acquire(body *wire.Body, respond holder.Handler) *wire.Reply {
	// A client that was paused repeats its open requests on a new connection.
	if c := a.claims[body.IdempotencyKey]; c != nil {
		if c.respond = respond; c.token != 0 {
			a.confirm(c)
		}
		return nil
	}
	c, refused := readClaim(body)
	if refused != nil {
		return refused
	}
	c.respond = respond
	return a.take(c, duration(body.Wait))
}

func (a *Agent) cancel(idempotencyKey string) {
	if c := a.claims[idempotencyKey]; c != nil && c.token == 0 {
		a.giveUp(c, "withdrawn")
	} else if c != nil {
		a.end(c, "released", "")
	}
}

func (a *Agent) serveHolder(route string, body *wire.Body) *wire.Reply {
	reply, key, c := wire.OK(), body.ExactKey(), a.grants[body.Token]
	if c == nil || c.demands[key].Mode == "" {
		return refusal("not-held", "the lock is not held under this token")
	}
	if route != "verify" && c.secret != body.Secret && c.secret != body.NewSecret {
		return refusal("not-held", "the lock has another secret")
	}
	switch demand := c.demands[key]; route {
	case "renew":
		if c.revocation != nil {
			reply = refusal("not-held", "")
			reply.MustRelease = c.revocation
			return reply
		}
		if reply.ValidMs = a.extend(c, duration(body.TTL)); body.NewSecret != "" {
			c.secret = body.NewSecret
		}
	case "value":
		if demand.Permits > 0 || demand.Mode != "exclusive" && demand.Mode != "protected-write" {
			return invalid("a write needs the mode exclusive or protected-write")
		}
		value := string(*body.Value)
		a.lock(key).value, a.lock(key).stays = value, (body.Stays || a.lock(key).stays) && value != ""
		a.record(c, []string{key}, wire.Item{Event: "value-set", Value: value})
	case "release":
		event := "released"
		if body.IsLost {
			event = "lost"
		}
		reply.Token = a.end(c, event, string(body.Heir))
	}
	return reply
}

func (a *Agent) revoke(key string, token int64, reason string) *wire.Reply {
	revoked := filter(a.lock(key).holders, func(c *claim) bool { return token == 0 || token == c.token })
	if len(revoked) == 0 {
		return refusal("not-held", "the lock is not held")
	}
	for _, c := range revoked {
		if c.revocation == nil {
			c.revocation = &wire.MustRelease{Reason: "revoked", Text: reason}
			a.expireAt(c, holder.Min(c.end, a.timers.Now+promiseMax))
			a.news = append(a.news, wire.Item{Result: wire.Result{Name: wire.Name{Token: c.token}, Outcome: "ok", MustRelease: c.revocation}})
			a.record(c, c.keys, wire.Item{Event: "revoked", Reason: reason})
		}
	}
	return wire.OK()
}

func (a *Agent) list(key string) (items []wire.Item) {
	for _, c := range a.lock(key).holders {
		item := c.describe(key)
		if item.RemainingMs = (c.end - a.timers.Now).Milliseconds(); c.revocation != nil {
			item.Revoked = c.revocation.Text
		}
		items = append(items, item)
	}
	return items
}

func (a *Agent) watch(body *wire.Body, respond holder.Handler) {
	end := a.timers.Now + duration(body.Wait)
	a.watches = append(a.watches, func() bool {
		reply := wire.OK()
		from, err := strconv.Atoi(body.Cursor)
		reply.Missed = err != nil || from > len(a.history)
		for ; !reply.Missed && from < len(a.history); from++ {
			key := a.history[from].ExactKey()
			if key == body.ExactKey() || body.Prefix != nil && strings.HasPrefix(key, string(*body.Prefix)) {
				reply.Events = append(reply.Events, a.history[from])
			}
		}
		if !reply.Missed && len(reply.Events) == 0 && a.timers.Now < end {
			return false
		}
		reply.Cursor = strconv.Itoa(len(a.history))
		respond(reply)
		return true
	})
	a.timers.Set(&holder.Timer{}, end, a.notify)
	a.notify()
}

func (a *Agent) notify() {
	open := a.watches[:0]
	for _, answer := range a.watches {
		if !answer() {
			open = append(open, answer)
		}
	}
	a.watches = open
	if len(a.news) > 0 && a.listener != nil {
		reply := wire.OK()
		reply.Notices, a.news = a.news, nil
		a.listener(reply)
		a.listener = nil
	}
}
