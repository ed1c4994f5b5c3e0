package fake

import (
	"strconv"
	"time"

	"example.com/cachalot/internal/holder"
	"example.com/cachalot/internal/wire"
)

// For each mode, the modes beside which it may be held, as bits in the same order.
var modes = map[string]struct{ bit, compatible int }{
	"exclusive":        {0b100000, 0b000001},
	"protected-write":  {0b010000, 0b000011},
	"shared":           {0b001000, 0b001011},
	"concurrent-write": {0b000100, 0b000111},
	"concurrent-read":  {0b000010, 0b011111},
	"null":             {0b000001, 0b111111},
}

// b is the newcomer, whose size counts.
func areCompatible(a, b wire.Demand) bool {
	if a.Permits > 0 || b.Permits > 0 {
		return a.Permits > 0 && a.Takes+b.Takes <= b.Permits
	}
	return modes[a.Mode].compatible&modes[b.Mode].bit != 0
}

func includes(held, wanted wire.Demand) bool {
	return wanted.Permits == 0 && modes[held.Mode].compatible&^modes[wanted.Mode].compatible == 0
}

// claim is a waiter, and then a grant.
type claim struct {
	body          *wire.Body
	owner, secret string
	keys          []string
	demands       map[string]wire.Demand
	bypassed      []*lock // whose queues it has bypassed
	respond       holder.Handler
	token         int64
	end           time.Duration
	timer         holder.Timer
	revocation    *wire.MustRelease
}

func (c *claim) holds(other *claim) bool {
	return contains(c.body.Holding, strconv.FormatInt(other.token, 10))
}

func (c *claim) describe(key string) wire.Item {
	item := wire.Item{Result: wire.Result{Name: wire.NameOf(key, c.token)}, Demand: c.demands[key], Member: memberName}
	if item.Owner, item.OwnerBase64 = c.body.Owner, c.body.OwnerBase64; item.Permits > 0 {
		item.Mode = ""
	}
	return item
}

// lock is one key. The rules by which it admits claims are in engine/locks/README.md.
type lock struct {
	key            string
	holders, queue []*claim
	value          string
	stays          bool
	delays         int    // how many run
	exemptOwner    string // need not wait for them
}

func (l *lock) isInUse() bool { return len(l.holders)+len(l.queue)+l.delays > 0 || l.stays }

func (l *lock) demand(c *claim) wire.Demand { return c.demands[l.key] }

func (l *lock) agreesOnPermits(c *claim) bool {
	users := l.holders
	if len(users) == 0 {
		users = l.queue
	}
	return len(users) == 0 || (l.demand(users[0]).Permits > 0) == (l.demand(c).Permits > 0)
}

func (l *lock) blocks(held, c *claim) bool {
	isExcused := c.holds(held) && l.demand(c).Permits == 0
	return !isExcused && !areCompatible(l.demand(held), l.demand(c))
}

func (l *lock) hasRoom(c *claim) bool {
	taken := l.demand(c).Takes
	for _, each := range l.holders {
		if l.blocks(each, c) || c.holds(each) && each.revocation != nil {
			return false
		}
		taken += l.demand(each).Takes
	}
	return taken <= l.demand(c).Permits
}

func (l *lock) admits(c *claim) bool { return l.delays == 0 && l.hasRoom(c) }

func (l *lock) admitsAtOnce(c *claim) bool {
	switch {
	case !l.agreesOnPermits(c) || !l.hasRoom(c):
		return false
	case some(l.holders, func(own *claim) bool { return c.holds(own) && includes(l.demand(own), l.demand(c)) }):
		return true
	case l.delays > 0:
		return c.owner != "" && c.owner == l.exemptOwner
	}
	return len(l.queue) == 0 || l.mayBypass(c) && l.countBypassers() == 0
}

func (l *lock) countBypassers() int {
	return len(filter(l.queue, func(each *claim) bool { return contains(each.bypassed, l) }))
}

func (l *lock) mayBypass(c *claim) bool {
	return some(filter(l.holders, c.holds), func(own *claim) bool {
		return l.demand(c).Permits > 0 || l.countBypassers() == len(l.queue) ||
			some(l.queue, func(each *claim) bool { return !areCompatible(l.demand(own), l.demand(each)) })
	})
}

func (l *lock) enqueue(c *claim) {
	place := len(l.queue)
	if l.mayBypass(c) {
		place = l.countBypassers()
		c.bypassed = append(c.bypassed, l)
	}
	l.queue = append(l.queue[:place], append([]*claim{c}, l.queue[place:]...)...)
}

// obstacle returns the holder that a refusal of c names, or nil.
func (l *lock) obstacle(c *claim) *claim {
	others := filter(l.holders, func(each *claim) bool { return !c.holds(each) })
	blocking := filter(others, func(each *claim) bool { return l.blocks(each, c) })
	for _, candidates := range [][]*claim{blocking, others, l.holders} {
		if len(candidates) > 0 {
			return candidates[0]
		}
	}
	return nil
}
