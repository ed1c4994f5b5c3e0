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
	a.table = table{timers: timers, lastToken: time.Now().UnixNano(), locks: map[string]*lock{}, grants: map[int64]*claim{}, onEvent: a.notify}
	return a
}

// Send takes requests.
func (a *Agent) Send(requests []wire.Request) {
	for _, request := range requests {
		id := request.ID
		respond := func(reply *wire.Reply) { a.deliver(id, reply) }
		if reply := a.serve(request.Route, request.Body, respond); reply != nil {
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
func (a *Agent) Expire(token int64) { a.end(a.grants[token], "expired") }

// serve returns nil if it passes the reply to respond later.
func (a *Agent) serve(route string, body *wire.Body, respond holder.Handler) *wire.Reply {
	reply, key := wire.OK(), body.ExactKey()
	switch route {
	case "hello":
		reply.MemberName, reply.ID, reply.Cluster, reply.Ready = memberName, memberName, memberName, true
	case "members":
		reply.Members = []wire.Item{{MemberName: memberName, State: "alive", Role: "leader"}}
	case "acquire":
		return a.acquire(body, respond)
	case "cancel":
		a.cancel(key, body.IdempotencyKey)
	case "withdraw":
	case "renew-many":
		for _, each := range body.Locks {
			renewal := wire.Body{Claim: wire.Claim{Name: each.Name}, TTL: each.TTL}
			reply.Locks = append(reply.Locks, a.serveHolder("renew", &renewal).Item)
		}
	case "notices":
		a.listener = respond
		a.notify()
		return nil
	case "revoke":
		return a.revoke(key, body.Token, string(body.Reason))
	case "lock":
		for _, each := range a.queue(key) {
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
		a.watch(body, respond)
		return nil
	default:
		return a.serveHolder(route, body)
	}
	return reply
}

func (a *Agent) acquire(body *wire.Body, respond holder.Handler) *wire.Reply {
	c := &claim{body: body, demands: map[string]wire.Demand{}, respond: respond}
	for _, each := range append([]wire.Key{{Name: body.Name, Demand: body.Demand}}, body.Also...) {
		key, demand := each.ExactKey(), each.Demand
		if demand.Mode == "" {
			demand.Mode = "exclusive"
		}
		if demand.Permits > 0 && demand.Takes == 0 {
			demand.Takes = 1
		}
		_, isRepeated := c.demands[key]
		if key == "" || len(key) > 1024 || isRepeated || modes[demand.Mode].bit == 0 || demand.Takes < 0 || demand.Takes > demand.Permits {
			return refusal("invalid", "a key, its mode or its permits are not valid")
		}
		c.keys, c.demands[key] = append(c.keys, key), demand
	}
	if len(c.keys) > 16 || len(body.Owner) > 64 || duration(body.Delay) > time.Minute {
		return refusal("invalid", "the keys, the owner or the delay exceed their limit")
	}
	for _, text := range body.Holding {
		if token, _ := strconv.ParseInt(text, 10, 64); a.grants[token] == nil {
			return refusal("not-held", "a lock listed in `holding` is not held")
		}
	}
	switch {
	case a.mayHave(c):
		a.grant(c)
	case body.Wait == "":
		reply := refusal("held", "the lock is held")
		if holders := a.list(c.keys[0]); len(holders) > 0 {
			reply.Token, reply.Obstacle.Item = holders[0].Token, &holders[0]
		}
		return reply
	case a.waitsFor(c, c, map[*claim]bool{}):
		return refusal("deadlock", "waiting would deadlock")
	default:
		a.waiters = append(a.waiters, c)
		a.record(c, c.keys, wire.Item{Event: "wanted"})
		a.timers.Set(&c.timer, a.timers.Now+duration(body.Wait), func() { a.giveUp(c, "timed-out") })
	}
	return nil
}

func (a *Agent) cancel(key, idempotencyKey string) {
	for _, c := range append(a.queue(key), a.lock(key).holders...) {
		if c.body.IdempotencyKey == idempotencyKey && c.token == 0 {
			a.giveUp(c, "withdrawn")
		} else if c.body.IdempotencyKey == idempotencyKey {
			a.end(c, "released")
		}
	}
}

func (a *Agent) serveHolder(route string, body *wire.Body) *wire.Reply {
	reply, key, c := wire.OK(), body.ExactKey(), a.grants[body.Token]
	if c == nil || c.demands[key].Mode == "" {
		return refusal("not-held", "the lock is not held under this token")
	}
	switch demand := c.demands[key]; route {
	case "renew":
		if c.revocation != nil {
			reply = refusal("not-held", "")
			reply.MustRelease = c.revocation
		} else {
			reply.ValidMs = a.extend(c, duration(body.TTL))
		}
	case "value":
		if demand.Permits > 0 || demand.Mode != "exclusive" && demand.Mode != "protected-write" || len(*body.Value) > 4096 {
			return refusal("invalid", "a value needs the mode exclusive or protected-write, and has at most 4096 bytes")
		}
		a.lock(key).value, a.lock(key).stays = string(*body.Value), body.Stays
		a.record(c, []string{key}, wire.Item{Event: "value-set", Value: string(*body.Value)})
	case "release":
		reply.Token = a.release(c, string(body.Heir), body.IsLost)
	}
	return reply
}

// release returns the token of the heir, if that has got the lock.
func (a *Agent) release(c *claim, name string, isLost bool) int64 {
	heir := &claim{}
	for _, each := range a.queue(c.keys[0]) {
		if name != "" && (name == memberName || name == wire.Join(each.body.Owner, each.body.OwnerBase64)) {
			heir, a.waiters = each, append([]*claim{each}, without(a.waiters, each)...)
			break
		}
	}
	if isLost {
		a.end(c, "lost")
	} else {
		a.end(c, "released")
	}
	return heir.token
}

func (a *Agent) revoke(key string, token int64, reason string) *wire.Reply {
	reply := refusal("not-held", "the lock is not held")
	for _, c := range a.lock(key).holders {
		if token == 0 || token == c.token {
			reply, c.revocation = wire.OK(), &wire.MustRelease{Reason: "revoked", Text: reason}
			a.news = append(a.news, wire.Item{Name: wire.Name{Token: c.token}, Outcome: "ok", MustRelease: c.revocation})
			a.record(c, c.keys, wire.Item{Event: "revoked", Reason: reason})
		}
	}
	return reply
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
		reply.Missed = err != nil || from < 0 || from > len(a.history)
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
