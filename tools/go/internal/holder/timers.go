package holder

import (
	"container/heap"
	"time"
)

// Never is later than all instants, and leaves room to add to it. An instant is
// the time since an arbitrary moment.
const Never time.Duration = 1 << 61

// Timer calls a function once. The zero value is stopped.
type Timer struct {
	at       time.Duration
	place    int // in the heap, plus one
	function func()
}

// Timers is the only source of time in this package.
type Timers struct {
	// Now is set by the driver before each event, and never falls.
	Now  time.Duration
	heap timerHeap
}

// Set starts or moves a timer.
func (t *Timers) Set(timer *Timer, at time.Duration, function func()) {
	t.Stop(timer)
	if at < Never {
		timer.at, timer.function = at, function
		heap.Push(&t.heap, timer)
	}
}

// Stop stops a timer if it runs.
func (t *Timers) Stop(timer *Timer) {
	if timer.place != 0 {
		heap.Remove(&t.heap, timer.place-1)
	}
}

func (t *Timers) next() time.Duration {
	if len(t.heap) == 0 {
		return Never
	}
	return t.heap[0].at
}

func (t *Timers) fire() {
	for t.next() <= t.Now {
		heap.Pop(&t.heap).(*Timer).function()
	}
}

type timerHeap []*Timer

func (h timerHeap) Len() int           { return len(h) }
func (h timerHeap) Less(i, j int) bool { return h[i].at < h[j].at }

func (h timerHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].place, h[j].place = i+1, j+1
}

func (h *timerHeap) Push(timer any) {
	*h = append(*h, timer.(*Timer))
	timer.(*Timer).place = len(*h)
}

func (h *timerHeap) Pop() any {
	last := len(*h) - 1
	timer := (*h)[last]
	(*h)[last], *h, timer.place = nil, (*h)[:last], 0
	return timer
}

// Min returns the lesser duration.
func Min(a, b time.Duration) time.Duration {
	if a < b {
		return a
	}
	return b
}

// Max returns the greater duration.
func Max(a, b time.Duration) time.Duration {
	if a > b {
		return a
	}
	return b
}

// doubled returns d doubled count times, but at most limit times.
func doubled(d time.Duration, count, limit int) time.Duration {
	if count > limit {
		count = limit
	}
	return d << count
}
