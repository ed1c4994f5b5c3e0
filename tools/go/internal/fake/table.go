// Package fake is an agent and its lock table in memory. It serves one client.
package fake

import (
	"net/http"
	"strconv"
	"time"

	"example.com/cachalot/internal/holder"
	"example.com/cachalot/internal/wire"
)

const memberName = "test"

// For each mode, the modes beside which it may be held, as bits in the same order.
var modes = map[string]struct{ bit, compatible int }{
	"exclusive":        {0b100000, 0b000001},
	"protected-write":  {0b010000, 0b000011},
	"shared":           {0b001000, 0b001011},
	"concurrent-write": {0b000100, 0b000111},
	"concurrent-read":  {0b000010, 0b011111},
	"null":             {0b000001, 0b111111},
}

// claim is a waiter, and then a grant.
type claim struct {
	body       *wire.Body
	keys       []string
	demands    map[string]wire.Demand
	respond    holder.Handler
	token      int64
	end        time.Duration
	timer      holder.Timer
	revocation *wire.MustRelease
}

func (c *claim) holds(other *claim) bool {
	for _, token := range c.body.Holding {
		if token == strconv.FormatInt(other.token, 10) {
			return true
		}
	}
	return false
}

func (c *claim) describe(key string) wire.Item {
	item := wire.Item{Name: wire.NameOf(key, c.token), Demand: c.demands[key], Member: memberName}
	if item.Owner, item.OwnerBase64 = c.body.Owner, c.body.OwnerBase64; item.Permits > 0 {
		item.Mode = ""
	}
	return item
}

type lock struct {
	holders      []*claim
	value        string
	stays        bool
	delayedUntil time.Duration
}

type table struct {
	timers    *holder.Timers
	lastToken int64
	locks     map[string]*lock
	grants    map[int64]*claim
	waiters   []*claim
	history   []wire.Item
	onEvent   func()
}

func refusal(outcome, text string) *wire.Reply {
	if outcome == "invalid" {
		return wire.Failure(http.StatusBadRequest, outcome, text)
	}
	return wire.Failure(http.StatusConflict, outcome, text)
}

// duration reads an optional field.
func duration(text string) time.Duration {
	d, _ := time.ParseDuration(text)
	return d
}

func without(claims []*claim, unwanted *claim) (rest []*claim) {
	for _, each := range claims {
		if each != unwanted {
			rest = append(rest, each)
		}
	}
	return rest
}

func (t *table) lock(key string) *lock {
	if t.locks[key] == nil {
		t.locks[key] = &lock{}
	}
	return t.locks[key]
}

func (t *table) queue(key string) (queue []*claim) {
	for _, each := range t.waiters {
		if _, wants := each.demands[key]; wants {
			queue = append(queue, each)
		}
	}
	return queue
}

func (t *table) inTheWay(c *claim, key string) (obstacles []*claim) {
	wanted, holders := c.demands[key], t.lock(key).holders
	taken := wanted.Takes
	for _, each := range holders {
		has := each.demands[key]
		if taken += has.Takes; wanted.Permits > 0 && has.Permits == wanted.Permits {
			continue
		}
		if !c.holds(each) && modes[wanted.Mode].compatible&modes[has.Mode].bit == 0 {
			obstacles = append(obstacles, each)
		}
	}
	if wanted.Permits > 0 && taken > wanted.Permits {
		return holders
	}
	return obstacles
}

// mayHave reports whether c may pass all who are in t.waiters.
func (t *table) mayHave(c *claim) bool {
	for _, key := range c.keys {
		converts := false
		for _, each := range t.lock(key).holders {
			converts = converts || c.holds(each)
		}
		if len(t.inTheWay(c, key)) > 0 || t.lock(key).delayedUntil > t.timers.Now || !converts && len(t.queue(key)) > 0 {
			return false
		}
	}
	return true
}

// waitsFor reports whether c waits, through others too, for what origin holds.
func (t *table) waitsFor(c, origin *claim, seen map[*claim]bool) bool {
	seen[c] = true
	for _, key := range c.keys {
		for _, obstacle := range t.inTheWay(c, key) {
			if origin.holds(obstacle) {
				return true
			}
			for _, each := range t.waiters {
				if !seen[each] && each.holds(obstacle) && t.waitsFor(each, origin, seen) {
					return true
				}
			}
		}
	}
	return false
}

func (t *table) grant(c *claim) {
	t.lastToken++
	c.token, t.grants[t.lastToken] = t.lastToken, c
	reply := wire.OK()
	for _, key := range c.keys {
		t.lock(key).holders = append(t.lock(key).holders, c)
		reply.Values = append(reply.Values, t.lock(key).value)
	}
	t.record(c, c.keys, wire.Item{Event: "granted"})
	reply.Token, reply.ValidMs, reply.Portable = c.token, t.extend(c, duration(c.body.TTL)), true
	c.respond(reply)
}

func (t *table) extend(c *claim, ttl time.Duration) (validMs int64) {
	c.end = holder.Max(c.end, t.timers.Now+ttl)
	t.timers.Set(&c.timer, c.end, func() { t.end(c, "expired") })
	return holder.Min(c.end-t.timers.Now, time.Minute).Milliseconds()
}

func (t *table) giveUp(c *claim, outcome string) {
	t.waiters = without(t.waiters, c)
	t.timers.Stop(&c.timer)
	t.record(c, c.keys, wire.Item{Event: "gave-up"})
	c.respond(refusal(outcome, "the wait has ended without the lock"))
	t.passOn(c)
}

func (t *table) end(c *claim, event string) {
	delete(t.grants, c.token)
	t.timers.Stop(&c.timer)
	t.record(c, c.keys, wire.Item{Event: event})
	for _, key := range c.keys {
		t.lock(key).holders = without(t.lock(key).holders, c)
		if delay := duration(c.body.Delay); delay > 0 && event != "released" {
			t.lock(key).delayedUntil = t.timers.Now + delay
			t.timers.Set(&c.timer, t.timers.Now+delay, func() { t.passOn(c) })
		}
	}
	for i := 0; i < len(t.waiters); i++ {
		if t.waiters[i].holds(c) {
			t.giveUp(t.waiters[i], "not-held")
			i = -1
		}
	}
	t.passOn(c)
}

func (t *table) passOn(former *claim) {
	waiters := t.waiters
	t.waiters = nil
	for _, c := range waiters {
		if t.mayHave(c) {
			t.grant(c)
		} else {
			t.waiters = append(t.waiters, c)
		}
	}
	for _, key := range former.keys {
		if l := t.lock(key); len(l.holders) == 0 && len(t.queue(key)) == 0 && !l.stays {
			l.value = ""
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
