package cachalot

import "sync"

// inbox gathers the events for the driver's next turn. It has a mutex of its own,
// so that a goroutine can add one while another runs a turn.
type inbox struct {
	mutex         sync.Mutex
	events, taken []func()
}

// add reports whether the inbox was empty. If so, the caller must cause a turn.
func (b *inbox) add(event func()) (isFirst bool) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.events = append(b.events, event)
	return len(b.events) == 1
}

// take empties the inbox. Its result is valid until the next take.
func (b *inbox) take() []func() {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.taken, b.events = b.events, b.taken[:0]
	return b.taken
}
