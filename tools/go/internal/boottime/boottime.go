// Package boottime has a clock that never runs slower than real time. Unlike Go's
// monotonic clock, it keeps counting while the machine is suspended, as the rest
// of the cluster does.
package boottime

import (
	"sync"
	"time"
)

var (
	mutex         sync.Mutex
	base, latest  time.Duration
	first, second = readClocks()
)

// Now advances by the larger step of two clocks. It may lag by Granularity.
func Now() time.Duration {
	mutex.Lock()
	defer mutex.Unlock()
	a, b := readClocks()
	step := a - first
	if b-second > step {
		step = b - second
	}
	if base+step > latest {
		latest = base + step
	}
	if step >= stepMin {
		base, first, second = latest, a, b
	}
	return latest
}

// SimulateSuspend advances this clock but not Go's timers. It is for tests.
func SimulateSuspend(length time.Duration) {
	mutex.Lock()
	defer mutex.Unlock()
	base += length
}
