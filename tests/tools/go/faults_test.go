package tests

import (
	"context"
	"syscall"
	"testing"
	"time"

	"example.com/cachalot"
)

// Long enough for an election and a restart on a busy machine.
const faultTTL = 6 * time.Second

func TestALockSurvivesARestartOfItsOnlyAgent(t *testing.T) {
	for _, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		signal := signal
		t.Run(signal.String(), func(t *testing.T) {
			overBoth(t, func(t *testing.T, overTLS bool) {
				c := startCluster(t, 3)
				client := c.connect(t, overTLS, 0)
				lock := acquire(t, client, "job", faultTTL, nil)
				waiter := acquireLater(bounded(t), client, "job", faultTTL)
				c.agents[1].awaitWaiters(t, "job", 1)
				c.agents[0].restart(t, signal)
				expectKept(t, lock, faultTTL+time.Second, c.local(t, 1))
				must(t, lock.SetValue(bounded(t), "kept", false))
				must(t, lock.Release())
				expect(t, granted(t, waiter).Value(), "kept")
			})
		})
	}
	t.Parallel()
}

func TestLocksAndWaitersLeaveAStoppedAgent(t *testing.T) {
	overBoth(t, func(t *testing.T, overTLS bool) {
		c := startCluster(t, 3)
		client, observer := c.connect(t, overTLS, 0, 1), c.local(t, 2)
		lock := acquire(t, client, "job", faultTTL, nil)
		blocker := acquire(t, observer, "next", time.Minute, nil)
		waiter := acquireLater(bounded(t), client, "next", faultTTL)
		c.agents[2].awaitWaiters(t, "next", 1)

		must(t, c.agents[0].Process.Signal(syscall.SIGSTOP))
		expectKept(t, lock, faultTTL+time.Second, observer)
		must(t, blocker.Release())
		next := granted(t, waiter)

		// The agent now reads the requests that it has missed.
		must(t, c.agents[0].Process.Signal(syscall.SIGCONT))
		expectKept(t, lock, 3*time.Second, observer)
		expectKept(t, next, 0, observer)
		must(t, lock.Release())
		must(t, next.Release())
		must(t, observer.Lock("job", time.Minute))
		must(t, observer.Lock("next", time.Minute))
	})
}

func TestAMoveDoesNotProlongALease(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3)
	client, observer := c.local(t, 0, 1), c.local(t, 2)
	must(t, client.Lock("job", time.Minute))
	end := time.Now().Add(time.Minute)
	time.Sleep(3 * time.Second)
	c.agents[0].end(t, syscall.SIGKILL)
	must(t, client.Held("job").SetValue(bounded(t), "moved", false))
	left := time.Until(end)
	locks, err := observer.List(bounded(t), "job")
	must(t, err)
	expect(t, locks[0].Agent, "n1")
	if locks[0].Remaining > left+2*time.Second {
		t.Fatalf("the lease has %v left instead of %v", locks[0].Remaining, left)
	}
}

func TestALockWithoutAnAgentEndsBeforeTheNextGrant(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3)
	client := coordinator(t, &cachalot.Config{Timeout: time.Second}, c.agents[0].socket)
	lock := acquire(t, client, "job", 3*time.Second, nil)
	work, cancel := context.WithCancel(lock.Context())
	defer cancel()
	must(t, c.agents[0].Process.Signal(syscall.SIGSTOP))
	granted(t, acquireLater(bounded(t), c.local(t, 1), "job", time.Minute))
	expectError(t, work.Err(), context.Canceled)
	expect(t, lock.Remaining(), 0)
	expectError(t, client.Lock("other", time.Minute), cachalot.ErrUnavailable, cachalot.ErrUnknown)
	must(t, c.agents[0].Process.Signal(syscall.SIGCONT))
	expectError(t, lock.Release(), cachalot.ErrExpired)
}

func TestARevokedLockIsFreeWhenItsHolderIsDone(t *testing.T) {
	overBoth(t, func(t *testing.T, overTLS bool) {
		c := startCluster(t, 1)
		client := c.connect(t, overTLS, 0)
		lock := acquire(t, client, "job", time.Hour, nil)
		cli(t, "release", "job", "--force", "--reason", "maintenance", "--agent", c.agents[0].socket)
		receive(t, lock.Context().Done())
		expectError(t, lock.Err(), cachalot.ErrRevoked)
		expectError(t, lock.Renew(bounded(t), time.Hour), cachalot.ErrRevoked, cachalot.ErrRefused)
		expectError(t, client.Lock("job", time.Minute), cachalot.ErrHeld)
		expect(t, lock.Remaining() > 0, true)
		must(t, lock.Release())
		must(t, client.Lock("job", time.Minute))
	})
}

func TestLeaveEndsTheLocksOfAnAgent(t *testing.T) {
	overBoth(t, func(t *testing.T, overTLS bool) {
		c := startCluster(t, 3)
		client := c.connect(t, overTLS, 0, 1)
		lock := acquire(t, client, "job", time.Hour, nil)
		waiter := acquireLater(bounded(t), c.local(t, 2), "job", time.Minute)
		start(t, nil, program, "leave", "--agent", c.agents[0].socket)
		receive(t, lock.Context().Done())
		expectError(t, lock.Err(), cachalot.ErrRevoked)
		expect(t, len(waiter), 0)
		must(t, lock.Release())
		granted(t, waiter)
		receive(t, c.agents[0].exited)
		acquire(t, client, "other", time.Minute, nil)
	})
}

func TestARevocationReachesALockThatMoves(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3)
	client, observer := c.local(t, 0, 1), c.local(t, 2)
	lock := acquire(t, client, "job", time.Hour, nil)
	must(t, c.agents[0].Process.Signal(syscall.SIGSTOP))
	cli(t, "release", "job", "--force", "--reason", "maintenance", "--agent", c.agents[2].socket)
	receive(t, lock.Context().Done())
	expectError(t, lock.Err(), cachalot.ErrNotHeld)
	_, err := observer.Acquire(bounded(t), "job", time.Minute, &cachalot.Options{Wait: time.Second})
	expectError(t, err, cachalot.ErrTimedOut) // the holder is not done yet
	_ = lock.Release()                        // it reports the loss
	acquire(t, observer, "job", time.Minute, &cachalot.Options{Wait: 10 * time.Second})
}
