// Package boottime has a clock that never runs slower than real time. Unlike Go's
// monotonic clock, it keeps counting while the machine is suspended, as the rest
// of the cluster does.
package boottime

import (
	"sync"
	"time"
)

// Each new base counts the time between its two readings twice, as it does the
// difference between the ticks of coarse clocks. So it is rare, and that time short.
const (
	rebaseInterval = time.Second
	rebaseGapMax   = 100 * time.Microsecond
)

// Clock advances by the larger step of two clocks.
type Clock struct {
	mutex         sync.Mutex
	read          func() (first, second time.Duration)
	base, latest  time.Duration
	first, second time.Duration
}

// New returns a clock that starts at zero.
func New(read func() (first, second time.Duration)) *Clock {
	c := &Clock{read: read}
	c.first, c.second = read()
	return c
}

// Now never falls.
func (c *Clock) Now() time.Duration {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	first, second := c.read()
	step := first - c.first
	if second-c.second > step {
		step = second - c.second
	}
	if c.base+step > c.latest {
		c.latest = c.base + step
	}
	if step >= rebaseInterval {
		if again, _ := c.read(); again-first <= rebaseGapMax {
			c.base, c.first, c.second = c.latest, first, second
		}
	}
	return c.latest
}

var system = New(readClocks)

// Now reads the clock of this machine. It may lag by Granularity.
func Now() time.Duration { return system.Now() }

// SimulateSuspend advances that clock but not Go's timers. It is for tests.
func SimulateSuspend(length time.Duration) {
	system.mutex.Lock()
	defer system.mutex.Unlock()
	system.base += length
}
