package holder

// What the driver reads to tell the user of an outage. No request depends on it.

// Count returns the number of open calls.
func (c *Calls) Count() int { return c.open.count }

// StuckWaits returns the calls that should wait at an agent, but have none or are refused.
func (c *Calls) StuckWaits() (stuck []*Call) {
	hasProblem := c.chooser.problem() != ""
	for call := c.open.first; call != nil; call = call.next {
		if call.Waits && (hasProblem || call.link == nil && call.refusal != nil) {
			stuck = append(stuck, call)
		}
	}
	return stuck
}
