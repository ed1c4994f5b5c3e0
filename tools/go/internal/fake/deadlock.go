package fake

// place is that of a waiter in one queue.
type place struct {
	key    string
	waiter *claim
}

// search finds out whether start, which is in its queues, waits for itself.
type search struct {
	*table
	start *claim
	seen  map[place]bool
}

// findDeadlock also returns the holder of the first key with which the cycle begins, if any.
func (t *table) findDeadlock(c *claim) (obstacle *claim, isFound bool) {
	s := search{t, c, map[place]bool{}}
	if obstacle, isFound = s.leadsBack(place{c.keys[0], c}); isFound {
		return obstacle, true
	}
	return nil, s.follow(c, c.keys[1:])
}

func (s *search) leadsBack(p place) (through *claim, isFound bool) {
	if s.seen[p] {
		return nil, false
	}
	s.seen[p] = true
	l, count := s.locks[p.key], 0
	for l.queue[count] != p.waiter {
		count++
	}
	awaitsStart := func(each *claim) bool { return each == s.start || s.follow(each, each.keys) }
	for _, held := range l.holders {
		isBlocked := func(each *claim) bool { return l.blocks(held, each) }
		if some(l.queue[:count+1], isBlocked) && some(s.dependents(held), awaitsStart) {
			return held, true
		}
	}
	return nil, some(l.queue[:count], func(each *claim) bool {
		return each == s.start || s.follow(each, without(each.keys, p.key))
	})
}

func (s *search) follow(waiter *claim, keys []string) bool {
	return some(keys, func(key string) bool {
		_, isFound := s.leadsBack(place{key, waiter})
		return isFound
	})
}
