package tests

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"example.com/cachalot"
	"example.com/cachalot/internal/holder"
	"example.com/cachalot/internal/wire"
)

// hang keeps enough locks for a shared lease, in virtual time, beside an agent that grants
// them at grantedAt. It checks that they last until end, and no longer.
func hang(t *testing.T, terms holder.Terms, grantedAt, end time.Duration) {
	const count = 20
	h := holder.New(holder.Config{Agents: []string{"agent"}, Timeout: time.Minute, Secret: strings.Repeat("s", 32)})
	var losses []time.Duration
	for i := 0; i < count; i++ {
		h.Acquire(&holder.Acquisition{
			Claim: wire.Claim{Name: wire.NameOf(fmt.Sprint(i), 0)}, Terms: terms, Wait: time.Hour,
			OnDone: func(*wire.Reply) {}, OnLoss: func() { losses = append(losses, h.Timers.Now) },
		})
	}
	h.Flush()
	link, leaseEnd := h.Chooser.Links[0], time.Duration(0)
	promise := func(text string) wire.Result {
		ttl, err := time.ParseDuration(text)
		must(t, err)
		leaseEnd = holder.Max(leaseEnd, h.Timers.Now+ttl)
		return wire.Result{Outcome: "ok", ValidMs: holder.Min(ttl, time.Minute).Milliseconds()}
	}
	answer := func(request wire.Request) {
		reply := wire.OK()
		switch request.Route {
		case "notices":
			return
		case "hello":
			must(t, json.Unmarshal([]byte(`{"ready": true, "id": "1", "cluster": "1", "scopes": [""]}`), reply))
		case "acquire", "renew-shared":
			reply.Result = promise(request.Body.TTL)
			reply.Token, reply.Portable = request.ID, true
		case "renew-many":
			for _, each := range request.Body.Locks {
				reply.Locks = append(reply.Locks, wire.Item{Result: promise(each.TTL)})
			}
		}
		h.Chooser.OnReply(link, request.ID, reply)
	}
	h.Chooser.OnConnected(link, holder.Peer{Addresses: 1})
	for h.Timers.Now < end+time.Minute {
		wakeAt := h.Flush()
		for _, request := range link.Outbox {
			request, at := request, h.Timers.Now
			if request.Route == "acquire" {
				at = holder.Max(at, grantedAt)
			}
			h.Timers.Set(&holder.Timer{}, at, func() { answer(request) })
			wakeAt = holder.Min(wakeAt, at)
		}
		link.Outbox, h.Timers.Now = nil, wakeAt
	}
	if len(losses) != count || losses[0] < end-2*time.Second || losses[count-1] > end || (leaseEnd-end).Abs() > time.Millisecond {
		t.Errorf("%+v: the leases end at %v and the holders are told at %v, want %v", terms, leaseEnd, losses, end)
	}
}

func TestTheLastLeaseEndsWithTheMaximumHold(t *testing.T) {
	for _, each := range []struct{ ttl, hold, wait time.Duration }{{8, 8, 0}, {8, 21, 0}, {8, 21, 1}, {8, 21, 100}, {3000, 3100, 0}} {
		terms := holder.Terms{TTL: each.ttl * time.Second, Renews: true, HoldAtMost: each.hold * time.Second}
		hang(t, terms, each.wait*time.Second, (each.wait+each.hold)*time.Second)
	}
}

func TestALongLeaseWithoutRenewalIsValidUntilItsEnd(t *testing.T) {
	hang(t, holder.Terms{TTL: time.Hour}, 0, time.Hour)
}

func TestEachWayOfTakingALockHasAMaximumHold(t *testing.T) {
	t.Parallel()
	client := startCluster(t, 1).local(t, 0)
	ticket, err := acquire(t, client, "adopted", time.Minute, nil).Detach(time.Minute)
	must(t, err)
	options := &cachalot.HoldOptions{HoldAtMost: 2 * time.Second}
	adopted, err := client.AdoptWith(bounded(t), ticket, time.Second, options)
	must(t, err)
	leadership, err := client.Election("boss").CampaignWith(bounded(t), "", time.Second, options)
	must(t, err)
	plain := acquire(t, client, "plain", time.Second, &cachalot.Options{HoldAtMost: 2 * time.Second})
	for _, lock := range []*cachalot.HeldLock{adopted, leadership, plain} {
		acquire(t, client, lock.Key(), time.Minute, nil)
		expectError(t, lock.Err(), cachalot.ErrNotHeld)
	}
}

func TestTermsThatContradictAMaximumHoldAreRefused(t *testing.T) {
	cluster := cachalot.NewTestCluster(nil)
	defer cluster.Close()
	for _, options := range []*cachalot.Options{
		{HoldAtMost: -1}, {HoldAtMost: time.Second},
		{HoldAtMost: time.Minute, HoldAtLeast: time.Hour}, {HoldAtMost: time.Minute, NoRenew: true},
	} {
		_, err := cluster.Acquire(bounded(t), "key", time.Minute, options)
		expectError(t, err, cachalot.ErrInvalid, cachalot.ErrRefused)
	}
}
