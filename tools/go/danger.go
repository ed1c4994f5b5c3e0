package cachalot

import (
	"context"
	"sync/atomic"

	"example.com/cachalot/internal/wire"
)

// danger ends the waits of calls that take no context, while a leadership is
// in danger. Otherwise a work that obeys its context could overrun in a deferred
// Release. A renewal, an overrun or the return of the work ends the danger.
// A failed driver is in danger for ever.
type danger struct {
	terms  int                           // those in danger; under the driver's mutex
	signal atomic.Pointer[chan struct{}] // closed while there are any
}

// untilDanger is the context of a call whose caller cannot pass one.
var untilDanger context.Context = &struct{ context.Context }{context.Background()}

func (d *danger) reset() {
	signal := make(chan struct{})
	d.signal.Store(&signal)
}

func (d *danger) begun() <-chan struct{} { return *d.signal.Load() }

func (d *danger) enter() {
	if d.terms++; d.terms == 1 {
		close(*d.signal.Load())
	}
}

func (d *danger) leave() {
	if d.terms--; d.terms == 0 {
		d.reset()
	}
}

func notAwaited() *wire.Reply {
	return wire.Unknown("a leadership of this coordinator is in danger, so the call goes on in the background")
}
