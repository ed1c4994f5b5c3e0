package tests

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/cachalot"
	"example.com/cachalot/internal/holder"
	"example.com/cachalot/internal/wire"
)

// drain starts a Drain, and returns when it refuses acquires.
func drain(t *testing.T, client *cachalot.Coordinator) <-chan error {
	result := inBackground(func() error { return client.Drain(10 * patience) })
	await(t, "the drain", func() bool {
		lock, err := client.Acquire(bounded(t), "probe", time.Minute, nil)
		if err == nil {
			must(t, lock.Release())
		}
		return errors.Is(err, cachalot.ErrClosed)
	})
	return result
}

func expectDraining(t *testing.T, err error) {
	t.Helper()
	expectError(t, err, cachalot.ErrClosed)
	expect(t, strings.Contains(err.Error(), "draining"), true)
}

func expectStillHeld(t *testing.T, err error, keys ...string) {
	t.Helper()
	var timedOut *cachalot.DrainError
	if !errors.As(err, &timedOut) {
		t.Fatalf("got %v, want a DrainError", err)
	}
	expect(t, fmt.Sprint(timedOut.Keys), fmt.Sprint(keys))
}

func (d double) awaitWaiters(t *testing.T, key string, count int) {
	t.Helper()
	await(t, fmt.Sprint(count, " waiters"), func() bool {
		state, err := d.Get(bounded(t), key)
		must(t, err)
		return len(state.Waiters) == count
	})
}

func TestADrainEndsWaitsAndRefusesAcquires(t *testing.T) {
	d, ctx := newDouble(t), bounded(t)
	lock := acquire(t, d.Coordinator, "job", time.Hour, nil)
	ticket, err := acquire(t, d.Coordinator, "passed", time.Hour, nil).Detach(time.Hour)
	must(t, err)
	watcher, err := d.Watch(ctx, "quiet", nil)
	must(t, err)
	waits := []<-chan error{
		inBackground(func() error { _, err := watcher.Next(ctx); return err }),
		inBackground(func() error { _, err := d.Election("boss").AwaitChange(ctx, nil); return err }),
		inBackground(func() error { _, err := d.Acquire(ctx, "job", time.Hour, nil); return err }),
	}
	d.awaitWaiters(t, "job", 1)
	drained := drain(t, d.Coordinator)
	for _, wait := range waits {
		expectDraining(t, receive(t, wait))
	}
	d.awaitWaiters(t, "job", 0)
	_, err = d.Adopt(ctx, ticket, time.Minute)
	expectDraining(t, err)
	_, err = d.Election("boss").Campaign(ctx, "", time.Minute)
	expectDraining(t, err)
	must(t, lock.Release())
	must(t, receive(t, drained))
	expectDraining(t, d.Lock("late", time.Minute))
}

// uncancelled has the values of a context, as context.WithoutCancel does since Go 1.21.
type uncancelled struct{ context.Context }

func (uncancelled) Done() <-chan struct{} { return nil }
func (uncancelled) Err() error            { return nil }

func TestTheContextOfAHeldLockTakesFurtherLocksInADrain(t *testing.T) {
	d, other := newDouble(t), cachalot.NewTestCluster(nil)
	defer other.Close()
	lock, blocker := acquire(t, d.Coordinator, "job", time.Hour, nil), acquire(t, d.Coordinator, "further", time.Hour, nil)
	foreign := acquire(t, other.Coordinator, "job", time.Hour, nil)
	ticket, err := acquire(t, d.Coordinator, "passed", time.Hour, nil).Detach(time.Hour)
	must(t, err)
	ctx, cancel := context.WithTimeout(uncancelled{lock.Context()}, patience)
	defer cancel()
	waiter := acquireLater(ctx, d.Coordinator, "further", time.Hour)
	d.awaitWaiters(t, "further", 1)
	drained := drain(t, d.Coordinator)
	must(t, granted(t, acquireLater(ctx, d.Coordinator, "free", time.Hour)).Release())
	_, err = d.Election("boss").Campaign(ctx, "", time.Minute)
	expectDraining(t, err)
	_, err = d.Adopt(ctx, ticket, time.Minute)
	expectDraining(t, err)
	_, err = d.Acquire(foreign.Context(), "free", time.Hour, nil)
	expectDraining(t, err)
	must(t, foreign.Release())
	must(t, lock.Release())
	_, err = d.Acquire(ctx, "free", time.Hour, nil)
	expectDraining(t, err)
	must(t, blocker.Release())
	further := granted(t, waiter)
	must(t, further.Err())
	must(t, further.Release())
	must(t, receive(t, drained))
}

func TestTheWorkOfALeaderTakesFurtherLocksInADrain(t *testing.T) {
	d := newDouble(t)
	c := lead(t, d.Coordinator, time.Minute)
	term := receive(t, c.terms)
	drained := drain(t, d.Coordinator)
	must(t, granted(t, acquireLater(uncancelled{term.ctx}, d.Coordinator, "free", time.Hour)).Release())
	must(t, c.end(t, nil))
	must(t, receive(t, drained))
}

func TestADrainKeepsLocksUsableAndClosesAfterTheLastRelease(t *testing.T) {
	d := newDouble(t)
	lock, passed := acquire(t, d.Coordinator, "job", time.Minute, nil), acquire(t, d.Coordinator, "passed", time.Hour, nil)
	must(t, acquire(t, d.Coordinator, "minimum", time.Hour, &cachalot.Options{HoldAtLeast: 30 * time.Minute}).Release())
	must(t, d.Lock("by key", time.Hour))
	drained := drain(t, d.Coordinator)
	d.expectRenewed(t, lock)
	must(t, lock.Context().Err())
	must(t, lock.SetValue(bounded(t), "written", true))
	_, err := lock.HandOver("nobody")
	must(t, err)
	_, err = passed.Detach(time.Hour)
	must(t, err)
	must(t, d.Renew("by key", time.Hour))
	must(t, d.Verify(bounded(t), "by key", d.Held("by key").Token()))
	expect(t, len(drained), 0)
	must(t, d.Release("by key"))
	must(t, receive(t, drained))
	_, err = d.Get(bounded(t), "job")
	expectError(t, err, cachalot.ErrClosed)
	must(t, d.Drain(patience))
	expect(t, d.log.count(), 0)
}

func TestARealLossIsReportedInADrain(t *testing.T) {
	d := newDouble(t)
	lock := acquire(t, d.Coordinator, "job", time.Hour, nil)
	drained := drain(t, d.Coordinator)
	must(t, d.Lose("job"))
	must(t, receive(t, drained))
	expectError(t, lock.Err(), cachalot.ErrExpired)
	expect(t, d.log.count(`lost the lock "job"`), 1)
}

func TestADrainWaitsForTheWorkOfALeaderThatHasLostItsLock(t *testing.T) {
	d := newDouble(t)
	c := lead(t, d.Coordinator, time.Minute)
	receive(t, c.terms)
	must(t, d.Lose(bossKey))
	expectStillHeld(t, d.Drain(10*time.Millisecond), bossKey)
	must(t, c.end(t, nil))
	must(t, d.Drain(patience))
}

func TestNoLockPassesOnAfterADrainHasTimedOut(t *testing.T) {
	overBoth(t, func(t *testing.T, overTLS bool) {
		c, log := startCluster(t, 1), &journal{}
		config, address := c.credentials(), c.agents[0].socket
		if config.Logf = log.logf; overTLS {
			address = c.agents[0].clients
		}
		client, other := coordinator(t, config, address), c.local(t, 0)
		plain, watched := acquire(t, client, "plain", time.Minute, nil), acquire(t, client, "watched", time.Minute, nil)
		ended := watched.Context().Done()
		must(t, client.Lock("by key", time.Minute))
		keys := []string{"by key", "plain", "watched"}
		expectStillHeld(t, client.Drain(10*time.Millisecond), keys...)
		receive(t, ended)
		expectStillHeld(t, client.Drain(10*patience), keys...)
		must(t, client.Close())
		expect(t, log.count("drain timed out", `"by key", "plain", "watched"`), 1)
		for _, key := range keys {
			expectError(t, other.Lock(key, time.Minute), cachalot.ErrHeld)
		}
		for _, err := range []error{plain.Release(), watched.Release(), client.Release("by key")} {
			must(t, err)
		}
		for _, key := range keys {
			must(t, other.Lock(key, time.Minute))
		}
	})
}

func TestADrainInAnOutageNamesAnUnansweredRelease(t *testing.T) {
	t.Parallel()
	a := startCluster(t, 1).agents[0]
	client := coordinator(t, &cachalot.Config{Timeout: patience}, a.socket)
	lock := acquire(t, client, "job", time.Hour, nil)
	resume := a.pause(t)
	released := inBackground(lock.Release)
	receive(t, lock.Context().Done())
	expectStillHeld(t, client.Drain(10*time.Millisecond), "job")
	resume()
	must(t, receive(t, released))
}

func TestADrainLogsTheReleaseThatItWaitsFor(t *testing.T) {
	t.Parallel()
	a, lines := startCluster(t, 1).agents[0], make(chan string, 100)
	logf := func(format string, values ...any) { lines <- fmt.Sprintf(format, values...) }
	client := coordinator(t, &cachalot.Config{Timeout: patience, Logf: logf}, a.socket)
	lock := acquire(t, client, "job", time.Hour, nil)
	resume := a.pause(t)
	go lock.Release()
	drained := inBackground(func() error { return client.Drain(patience) })
	expect(t, receive(t, lines), `cachalot: the drain waits for the cluster to confirm the release of "job"`)
	resume()
	must(t, receive(t, drained))
}

func TestADrainReleasesTheGrantsThatRaceWithIt(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	client, other := c.local(t, 0), c.local(t, 0)
	var drained <-chan error
	together(t, func(i int) error {
		if i == crowd/2 {
			drained = inBackground(func() error { return client.Drain(patience) })
		}
		// A lock with a minimum hold needs a renewal before its caller gets it.
		options := &cachalot.Options{HoldAtLeast: time.Duration(i%2) * time.Millisecond}
		lock, err := client.Acquire(context.Background(), fmt.Sprint(i), time.Hour, options)
		if errors.Is(err, cachalot.ErrClosed) {
			return nil
		} else if err != nil {
			return err
		}
		_, err = lock.HandOver("nobody") // which ends a minimum hold
		return err
	})
	must(t, receive(t, drained))
	await(t, "no locks", func() bool {
		locks, err := other.GetLocks()
		return err == nil && len(locks) == 0
	})
}

// After a long wait, a grant needs a renewal before the application gets it.
func TestADrainOrACloseReleasesAGrantThatIsNotConfirmed(t *testing.T) {
	// A drain abandons the acquisitions that it refuses.
	for _, want := range []string{"unavailable", "closed"} {
		h := holder.New(holder.Config{Agents: []string{"agent"}, Timeout: time.Minute, Secret: strings.Repeat("s", 32)})
		outcome := ""
		a := &holder.Acquisition{
			Claim: wire.Claim{Name: wire.NameOf("job", 0)}, Wait: holder.Never,
			Terms:  holder.Terms{TTL: time.Second, Renews: true, OutlastsClose: true},
			OnDone: func(reply *wire.Reply) { outcome = reply.Outcome },
		}
		h.Acquire(a)
		h.Flush()
		link := h.Chooser.Links[0]
		answer := func(route, body string, delay time.Duration) {
			t.Helper()
			h.Flush()
			request, reply := link.Outbox[len(link.Outbox)-1], wire.OK()
			expect(t, request.Route, route)
			must(t, json.Unmarshal([]byte(body), reply))
			h.Timers.Now += delay
			h.Chooser.OnReply(link, request.ID, reply)
		}
		h.Chooser.OnConnected(link, holder.Peer{Addresses: 1})
		answer("hello", `{"ready": true, "id": "1", "cluster": "1"}`, 0)
		answer("acquire", `{"token": "7", "valid_ms": 1000, "portable": true}`, 500*time.Millisecond)
		if want == "closed" {
			h.Close()
		} else {
			a.Abandon()
		}
		expect(t, outcome, want)
		answer("release", `{}`, 0)
	}
}

func TestTheAnchorOfASharedLeaseDoesNotDelayADrain(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	client := coordinator(t, nil, c.agents[0].socket)
	var locks []*cachalot.HeldLock
	for i := 0; i < 20; i++ {
		locks = append(locks, acquire(t, client, fmt.Sprint(i), 8*time.Second, nil))
	}
	c.agents[0].awaitAttached(t, len(locks))
	drained := drain(t, client)
	for _, lock := range locks {
		must(t, lock.Err())
		must(t, lock.Release())
	}
	must(t, receive(t, drained))
}

func TestADrainWithoutAnAgentReturns(t *testing.T) {
	t.Parallel()
	absent := filepath.Join(shortFolder(t), "absent")
	waiting, closed := coordinator(t, nil, absent), coordinator(t, nil, absent)
	c := lead(t, waiting, time.Minute)
	must(t, closed.Close())
	for _, client := range []*cachalot.Coordinator{waiting, closed, coordinator(t, nil, ",")} {
		client := client
		must(t, receive(t, inBackground(func() error { return client.Drain(10 * patience) })))
	}
	must(t, receive(t, c.result))
}
