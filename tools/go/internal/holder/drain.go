package holder

import (
	"time"

	"example.com/cachalot/internal/wire"
)

func draining() *wire.Reply { return wire.Failure(0, "closed", "it is draining") }

// endsAtDrain reports whether the call is a read that may wait without limit.
func (c *Call) endsAtDrain() bool {
	return c.Route != "acquire" && (c.Waits || c.AnswerBy == Never)
}

// Drain ends all watches, and refuses new ones. The locks that the application
// has stay renewed and usable. The caller decides which acquisitions go on.
func (h *Holder) Drain() {
	h.IsDraining = true
	for _, call := range h.Calls.open.inOrder() {
		if call.endsAtDrain() {
			h.Calls.Finish(call, draining())
		}
	}
}

// PostponesReleaseWithin reports whether a release waits for a minimum hold that ends by then.
func (h *Holder) PostponesReleaseWithin(end time.Duration) bool {
	for lease := range h.postponed {
		if lease.heldUntil <= end {
			return true
		}
	}
	return false
}
