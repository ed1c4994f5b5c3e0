// Package fake is an agent and its lock table in memory. It serves one client.
package fake

import (
	"sort"
	"strconv"
	"time"

	"example.com/cachalot/internal/holder"
	"example.com/cachalot/internal/wire"
)

const (
	memberName = "test"
	promiseMax = time.Minute
)

// table follows a claim from its arrival to the end of its grant.
type table struct {
	timers    *holder.Timers
	lastToken int64
	locks     map[string]*lock
	grants    map[int64]*claim
	claims    map[string]*claim // by idempotency key
	waiters   []*claim
	history   []wire.Item
	onEvent   func()
}

func (t *table) lock(key string) *lock {
	if t.locks[key] == nil {
		t.locks[key] = &lock{key: key}
	}
	return t.locks[key]
}

// take returns the refusal of a claim that is neither granted nor queued.
func (t *table) take(c *claim, wait time.Duration) *wire.Reply {
	for _, text := range c.body.Holding {
		if token, _ := strconv.ParseInt(text, 10, 64); t.grants[token] == nil || t.grants[token].revocation != nil {
			return refusal("not-held", "a lock listed in `holding` is not held")
		}
	}
	blocked := filter(c.keys, func(key string) bool { return !t.lock(key).admitsAtOnce(c) })
	if len(blocked) == 0 {
		t.grant(c)
		return nil
	}
	for _, key := range blocked {
		if l := t.lock(key); !l.agreesOnPermits(c) && (wait == 0 || some(l.holders, c.holds)) {
			return invalid("a key cannot be a semaphore and a lock at once")
		}
	}
	if wait == 0 {
		return t.naming(t.lock(blocked[0]).obstacle(c), refusal("held", "the lock is held"))
	}
	return t.enqueue(c, wait)
}

func (t *table) enqueue(c *claim, wait time.Duration) *wire.Reply {
	t.claims[c.body.IdempotencyKey], t.waiters = c, append(t.waiters, c)
	for _, key := range c.keys {
		t.lock(key).enqueue(c)
	}
	if len(c.body.Holding) > 0 {
		if obstacle, isFound := t.findDeadlock(c); isFound {
			t.remove(c)
			return t.naming(obstacle, refusal("deadlock", "waiting would deadlock"))
		}
	}
	t.record(c, c.keys, wire.Item{Event: "wanted"})
	t.timers.Set(&c.timer, t.timers.Now+wait, func() { t.giveUp(c, "timed-out") })
	return nil
}

// naming adds a holder, unless it is nil, to a refusal.
func (t *table) naming(held *claim, reply *wire.Reply) *wire.Reply {
	if held != nil {
		reply.Obstacle.Item = &wire.Item{MemberName: memberName, Owner: held.owner, RemainingMs: (held.end - t.timers.Now).Milliseconds()}
		reply.Obstacle.Token = held.token
	}
	return reply
}

// dependents returns the waiters that keep a grant while they wait.
func (t *table) dependents(held *claim) []*claim {
	return filter(t.waiters, func(each *claim) bool { return each.holds(held) })
}

// awaitedKeys returns those that keep a waiter waiting.
func (t *table) awaitedKeys(c *claim) []string {
	return filter(c.keys, func(key string) bool { return t.lock(key).queue[0] != c || !t.lock(key).admits(c) })
}

func (t *table) remove(c *claim) {
	delete(t.claims, c.body.IdempotencyKey)
	delete(t.grants, c.token)
	t.waiters = without(t.waiters, c)
	t.timers.Stop(&c.timer)
	for _, key := range c.keys {
		l := t.lock(key)
		l.holders, l.queue = without(l.holders, c), without(l.queue, c)
	}
}

func (t *table) grant(c *claim) {
	t.remove(c)
	t.lastToken++
	c.token, t.grants[t.lastToken], t.claims[c.body.IdempotencyKey] = t.lastToken, c, c
	for _, key := range c.keys {
		t.lock(key).holders = append(t.lock(key).holders, c)
	}
	t.record(c, c.keys, wire.Item{Event: "granted"})
	t.confirm(c)
}

func (t *table) confirm(c *claim) {
	reply := wire.OK()
	for _, key := range c.keys {
		reply.Values = append(reply.Values, t.lock(key).value)
	}
	reply.Token, reply.ValidMs, reply.Portable = c.token, t.extend(c, duration(c.body.TTL)), true
	c.respond(reply)
}

func (t *table) extend(c *claim, ttl time.Duration) (validMs int64) {
	if c.revocation == nil {
		t.expireAt(c, holder.Max(c.end, t.timers.Now+ttl))
	}
	return holder.Min(c.end-t.timers.Now, promiseMax).Milliseconds()
}

func (t *table) expireAt(c *claim, end time.Duration) {
	c.end = end
	t.timers.Set(&c.timer, end, func() { t.end(c, "expired", "") })
}

func (t *table) giveUp(c *claim, outcome string) {
	t.endWait(c, outcome)
	t.passOn(c.keys...)
}

func (t *table) endWait(c *claim, outcome string) {
	reply := refusal(outcome, "the wait has ended without the lock")
	if outcome == "timed-out" {
		t.naming(t.lock(t.awaitedKeys(c)[0]).obstacle(c), reply)
	}
	t.remove(c)
	t.record(c, c.keys, wire.Item{Event: "gave-up"})
	c.respond(reply)
}

// end returns the token of the named successor, if that has got the lock.
func (t *table) end(c *claim, event, heir string) (token int64) {
	t.remove(c)
	t.record(c, c.keys, wire.Item{Event: event})
	if delay := duration(c.body.Delay); delay > 0 && event != "released" {
		t.beginDelay(c, delay)
	}
	first := t.lock(c.keys[0])
	for _, each := range first.queue {
		isNamed := heir != "" && (heir == memberName || heir == each.owner)
		if isNamed && len(each.keys) == 1 && first.admits(each) && !each.holds(c) {
			t.grant(each)
			token = each.token
			break
		}
	}
	var left []string
	for _, each := range t.dependents(c) {
		t.endWait(each, "not-held")
		left = append(left, each.keys...)
	}
	for _, key := range without(left, first.key) {
		t.passOn(key)
	}
	t.passOn(c.keys...)
	return token
}

func (t *table) beginDelay(loser *claim, delay time.Duration) {
	keys := append([]string(nil), loser.keys...)
	sort.Strings(keys)
	for _, key := range keys {
		l := t.lock(key)
		if l.exemptOwner = ""; l.delays == 0 && loser.revocation == nil {
			l.exemptOwner = loser.owner
		}
		l.delays++
	}
	t.timers.Set(&loser.timer, t.timers.Now+delay, func() {
		for _, key := range keys {
			if t.lock(key).delays--; t.lock(key).delays == 0 {
				t.recordOfKey(key, "delay-ended")
				t.passOn(key)
			}
		}
	})
}

func (t *table) passOn(keys ...string) {
	// The list grows, because a grant of several keys makes room in several queues.
	for pending := append([]string(nil), keys...); len(pending) > 0; pending = pending[1:] {
		l := t.lock(pending[0])
		for len(l.queue) > 0 && len(t.awaitedKeys(l.queue[0])) == 0 {
			pending = append(pending, l.queue[0].keys...)
			t.grant(l.queue[0])
		}
		if !l.isInUse() && l.value != "" {
			l.value = ""
			t.recordOfKey(l.key, "value-set")
		}
	}
}

func (t *table) record(c *claim, keys []string, event wire.Item) {
	for _, key := range keys {
		item := c.describe(key)
		item.Event, item.Value, item.Reason = event.Event, event.Value, event.Reason
		t.history = append(t.history, item)
	}
	t.onEvent()
}

func (t *table) recordOfKey(key, event string) {
	t.history = append(t.history, wire.Item{Result: wire.Result{Name: wire.NameOf(key, 0)}, Event: event})
	t.onEvent()
}
