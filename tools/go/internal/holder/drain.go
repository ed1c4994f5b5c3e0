package holder

import "example.com/cachalot/internal/wire"

func draining() *wire.Reply { return wire.Failure(0, "closed", "it is draining") }

// endsAtDrain reports whether the call asks for a lock, or may wait without limit.
func (c *Call) endsAtDrain() bool {
	return c.Route == "acquire" || c.isAdopting || c.Waits || c.AnswerBy == Never
}

// Drain ends all acquisitions and watches, and refuses new ones. The locks that
// the application has stay renewed and usable.
func (h *Holder) Drain() {
	h.IsDraining = true
	for _, call := range h.Calls.open.inOrder() {
		if call.endsAtDrain() {
			h.Calls.Finish(call, draining())
		}
	}
	// The acquisition releases a grant that the application does not have yet.
	for _, lease := range h.Leases.inOrder(func(lease *Lease) bool { return !lease.isConfirmed }) {
		h.Leases.Stop(lease, Closed, "")
	}
}
