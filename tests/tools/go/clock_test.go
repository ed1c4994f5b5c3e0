package tests

import (
	"testing"
	"time"

	"example.com/cachalot/internal/boottime"
)

// sources are two clocks, between whose readings delay passes.
type sources struct{ now, delay, suspended time.Duration }

func (s *sources) read() (time.Duration, time.Duration) {
	s.now += s.delay
	return s.now - s.delay + s.suspended, s.now
}

func TestADelayBetweenTheClocksCountsOnce(t *testing.T) {
	var s sources
	clock := boottime.New(s.read)
	for step := time.Duration(0); step < 1000; step++ {
		s.delay, s.now = step%2*300*time.Millisecond, s.now+400*time.Millisecond
		if now := clock.Now(); now > s.now {
			t.Fatalf("it reads %v after %v", now, s.now)
		}
	}
}

func TestASuspendCountsAfterTheFirstClockWasSlow(t *testing.T) {
	var s sources
	clock := boottime.New(s.read)
	s.now, s.suspended = 100*time.Second, -10*time.Second
	expect(t, clock.Now(), 100*time.Second)
	s.suspended += 5 * time.Second
	expect(t, clock.Now(), 105*time.Second)
}
