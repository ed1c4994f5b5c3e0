package cachalot

import (
	"context"
	"time"

	"example.com/cachalot/internal/fake"
	"example.com/cachalot/internal/holder"
	"example.com/cachalot/internal/wire"
)

// TestCluster is a new, empty cluster in this process, for the tests of programs
// that take locks. Its Coordinator is the real one beside an agent in memory.
// It runs on the clock of package time, which testing/synctest replaces.
type TestCluster struct {
	*Coordinator
	agent *fakeCarrier
}

type fakeCarrier struct{ *fake.Agent }

func (f *fakeCarrier) send(requests []wire.Request) { f.Send(requests) }

// NewTestCluster returns a TestCluster. config may be nil.
func NewTestCluster(config *Config) *TestCluster {
	c := newCoordinator(config)
	d := newDriver([]string{"the test cluster"}, &c.config)
	start := time.Now()
	d.now = func() time.Duration { return time.Since(start) }
	var present *holder.Link
	agent := &fakeCarrier{fake.NewAgent(&d.holder.Timers, func(id int64, reply *wire.Reply) {
		link := present
		d.later = append(d.later, func() { d.holder.Chooser.OnReply(link, id, reply) })
	})}
	d.open = func(_ context.Context, link *holder.Link) {
		present = link
		d.later = append(d.later, func() { d.attach(link, agent, holder.Peer{}) })
	}
	c.driver = d
	return &TestCluster{c, agent}
}

// Lose makes the holders of key lose it, with ErrExpired. The next waiter gets
// it, as after a real loss. It fails with ErrNotHeld if there is no holder.
func (t *TestCluster) Lose(key string) error {
	err := &Error{Reason: ErrNotHeld}
	t.driver.do(func() {
		for _, token := range t.agent.Tokens(key) {
			if lock := t.held[Token(token)]; lock != nil {
				lock.lease.IsGone = true
				t.driver.holder.Leases.Remove(lock.lease)
				t.driver.holder.Leases.Stop(lock.lease, holder.Expired, "")
			}
			t.agent.Expire(token)
			err = nil
		}
	})
	t.driver.log.flush()
	return err.of("lose", key)
}
