package cachalot

import (
	"time"

	"example.com/cachalot/internal/holder"
)

// outages reports once each outage that a wait would hide (contract.md, rule 2.7).
type outages struct {
	timeout          time.Duration
	log              *logger
	lookAt, reportAt time.Duration // reportAt is zero without an outage
	hadProblem       bool
}

// look is for each turn. It reads the open calls only now and then.
func (o *outages) look(h *holder.Holder) {
	now := h.Timers.Now
	if h.Calls.Count() == 0 {
		o.reportAt = 0
	}
	if h.Calls.Count() == 0 || now < o.lookAt {
		return
	}
	o.lookAt = now + holder.Min(o.timeout/10, time.Second)
	stuck := h.Calls.StuckWaits()
	switch hasProblem := len(stuck) > 0; {
	case hasProblem && o.reportAt == 0:
		o.reportAt = now + o.timeout
	case hasProblem && o.reportAt <= now:
		o.reportAt = holder.Never
		o.log.printf("cachalot: still waiting for the lock %q (waiting calls: %d): %s",
			stuck[0].Body.ExactKey(), len(stuck), toError(h.Calls.Explain(stuck[0])).Detail)
	case !hasProblem && !o.hadProblem: // a retry that happens to be on its way does not end it
		o.reportAt = 0
	}
	o.hadProblem = len(stuck) > 0
}
