//go:build !linux

package boottime

import "time"

// Granularity is by how much Now may lag: on Windows both clocks advance with
// the timer interrupt, which comes at least 64 times a second.
const Granularity = 16 * time.Millisecond

var start = time.Now()

// Go's monotonic clock stands still while macOS sleeps. The wall clock counts
// that time; if it is set forward, locks merely end early.
func readClocks() (time.Duration, time.Duration) {
	now := time.Now()
	return now.Sub(start), time.Duration(now.UnixNano())
}
