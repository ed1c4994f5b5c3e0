package tests

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.com/cachalot"
)

const bossKey = "election/boss"

var errWork = errors.New("the work broke")

type term struct {
	ctx  context.Context
	lock *cachalot.HeldLock
}

// candidate runs Lead. In each term, its work returns what the test sends to finish.
type candidate struct {
	terms    chan term
	finish   chan error
	overruns chan struct{}
	result   <-chan error
	cancel   context.CancelFunc
}

func lead(t *testing.T, client *cachalot.Coordinator, ttl time.Duration) *candidate {
	ctx, cancel := context.WithCancel(context.Background())
	c := &candidate{terms: make(chan term, 10), finish: make(chan error, 1), overruns: make(chan struct{}, 10), cancel: cancel}
	t.Cleanup(func() {
		cancel()
		close(c.finish)
	})
	options := &cachalot.LeadOptions{Label: "candidate", TTL: ttl, OnOverrun: func() { c.overruns <- struct{}{} }}
	c.result = inBackground(func() error {
		return client.Election("boss").Lead(ctx, func(ctx context.Context, lock *cachalot.HeldLock) error {
			c.terms <- term{ctx, lock}
			return <-c.finish
		}, options)
	})
	return c
}

// end lets the work return err, and returns the result of Lead.
func (c *candidate) end(t *testing.T, err error) error {
	t.Helper()
	c.finish <- err
	return receive(t, c.result)
}

// pause stops the agent's process until the result is called.
func (a *agent) pause(t *testing.T) (resume func()) {
	must(t, a.Process.Signal(syscall.SIGSTOP))
	await(t, "the pause", func() bool {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", a.Process.Pid))
		return strings.Contains(string(status), "(stopped)")
	})
	return func() { must(t, a.Process.Signal(syscall.SIGCONT)) }
}

func TestLeadResignsAndReturnsTheResultOfItsWork(t *testing.T) {
	d := newDouble(t)
	for _, result := range []error{nil, errWork, context.Canceled} {
		c := lead(t, d.Coordinator, 0)
		work := receive(t, c.terms)
		expect(t, work.lock.Remaining() <= 15*time.Second, true)
		leader, err := d.Election("boss").Leader(bounded(t))
		must(t, err)
		expect(t, *leader, cachalot.Leader{Token: work.lock.Token(), Label: "candidate"})
		expect(t, c.end(t, result) == result, true)
		expectError(t, work.ctx.Err(), context.Canceled)
		must(t, acquire(t, d.Coordinator, bossKey, time.Minute, noWait).Release())
	}
	expect(t, d.log.count(), 0)
}

func TestAnOutageThatFailsACallOfTheWorkDoesNotEndLead(t *testing.T) {
	d := newDouble(t)
	c := lead(t, d.Coordinator, time.Minute)
	first := receive(t, c.terms)
	c.finish <- fmt.Errorf("step: %w", &cachalot.Error{Op: "verify", Reason: cachalot.ErrUnavailable})
	d.log.await(t, "step: cachalot: verify: unavailable", "campaigning again")
	expect(t, receive(t, c.terms).lock.Token() > first.lock.Token(), true)
	must(t, c.end(t, nil))
}

func TestAnAcquireThatADrainRefusesIsNoErrorOfTheWork(t *testing.T) {
	d := newDouble(t)
	c := lead(t, d.Coordinator, time.Minute)
	work := receive(t, c.terms)
	go d.Drain(patience)
	receive(t, work.ctx.Done())
	_, err := d.Acquire(bounded(t), "step", time.Minute, nil)
	expectError(t, err, cachalot.ErrClosed)
	must(t, c.end(t, err))
}

func TestLeadKeepsItsLockAfterAShutdownUntilTheWorkReturns(t *testing.T) {
	t.Parallel()
	for name, shutDown := range map[string]func(double, *candidate){
		"context":   func(_ double, c *candidate) { c.cancel() },
		"Close":     func(d double, _ *candidate) { d.Close() },
		"Drain":     func(d double, _ *candidate) { go d.Drain(patience) },
		"timed out": func(d double, _ *candidate) { d.Drain(0) },
	} {
		shutDown := shutDown
		t.Run(name, func(t *testing.T) {
			d := newDouble(t)
			c := lead(t, d.Coordinator, time.Minute)
			work := receive(t, c.terms)
			done := work.ctx.Done()
			shutDown(d, c)
			receive(t, done)
			expectError(t, work.lock.Context().Err(), context.Canceled)
			d.expectRenewed(t, work.lock)
			expect(t, len(c.result), 0)
			must(t, c.end(t, fmt.Errorf("stopped: %w", work.ctx.Err())))
			expectError(t, work.lock.Err(), cachalot.ErrReleased)
			expect(t, d.log.count("lost")+len(c.overruns), 0)
		})
	}
}

func TestASuccessorStartsOnlyAfterTheWorkOfAClosedLeader(t *testing.T) {
	overBoth(t, func(t *testing.T, overTLS bool) {
		cluster := startCluster(t, 1)
		client := cluster.connect(t, overTLS, 0)
		first := lead(t, client, time.Hour)
		work := receive(t, first.terms)
		second := lead(t, cluster.local(t, 0), time.Hour)
		cluster.agents[0].awaitWaiters(t, bossKey, 1)
		must(t, client.Close())
		must(t, cluster.local(t, 0).Verify(bounded(t), bossKey, work.lock.Token()))
		expectError(t, first.end(t, errWork), errWork)
		expect(t, receive(t, second.terms).lock.Token() > work.lock.Token(), true)
	})
}

func TestLeadStartsNoWorkAfterAShutdown(t *testing.T) {
	d := newDouble(t)
	holder := acquire(t, d.Coordinator, bossKey, time.Hour, nil)
	cancelled, drained := lead(t, d.Coordinator, time.Minute), lead(t, d.Coordinator, time.Minute)
	d.awaitWaiters(t, bossKey, 2)
	cancelled.cancel()
	must(t, receive(t, cancelled.result))
	go d.Drain(patience)
	must(t, receive(t, drained.result))
	must(t, holder.Release())
	late := lead(t, d.Coordinator, time.Minute)
	must(t, receive(t, late.result))
	expect(t, len(cancelled.terms)+len(drained.terms)+len(late.terms)+d.log.count(), 0)
}

func TestLeadCampaignsAgainAfterALoss(t *testing.T) {
	d := newDouble(t)
	c := lead(t, d.Coordinator, time.Minute)
	work := receive(t, c.terms)
	for _, lose := range []func() error{
		func() error { return d.Lose(bossKey) },
		func() error { return d.Revoke(bounded(t), bossKey, 0, "enough") },
	} {
		done := work.ctx.Done()
		must(t, lose())
		receive(t, done)
		c.finish <- errWork
		work = receive(t, c.terms)
		must(t, work.ctx.Err())
	}
	must(t, c.end(t, nil))
	for _, part := range []string{"lost the lock", errWork.Error(), "was lost; campaigning again"} {
		expect(t, d.log.count(bossKey, part), 2)
	}
	expect(t, len(c.overruns), 0)
}

func TestDangerEndsTheContextButNotTheRenewals(t *testing.T) {
	t.Parallel()
	a, log := startCluster(t, 1).agents[0], &journal{}
	client := coordinator(t, &cachalot.Config{Logf: log.logf}, a.socket)
	clock := takeClock(client)
	c := lead(t, client, time.Minute)
	work := receive(t, c.terms)
	done, resume := work.ctx.Done(), a.pause(t)
	clock.advance(work.lock.Remaining() - 30*time.Second)
	expect(t, work.ctx.Err() == nil || work.lock.Remaining() <= 20*time.Second, true)
	clock.advance(work.lock.Remaining() - 19*time.Second)
	receive(t, done)
	must(t, work.lock.Err())
	resume()
	await(t, "a renewal", func() bool { return work.lock.Remaining() > 30*time.Second })
	c.finish <- nil
	must(t, receive(t, c.terms).ctx.Err())
	log.await(t, "was in danger; campaigning again")
	expect(t, len(c.overruns), 0)
}

func TestLeadWaitsForItsFirstAgent(t *testing.T) {
	t.Parallel()
	a, log := startCluster(t, 1).agents[0], &journal{}
	a.end(t, syscall.SIGKILL)
	c := lead(t, coordinator(t, &cachalot.Config{Timeout: 200 * time.Millisecond, Logf: log.logf}, a.socket), time.Minute)
	log.await(t, bossKey, a.socket)
	a.process = start(t, nil, a.words...)
	must(t, receive(t, c.terms).ctx.Err())
}

func TestLeadReturnsAnErrorThatNoRetryCures(t *testing.T) {
	d, unsafe := newDouble(t), shortFolder(t)
	must(t, os.Chmod(unsafe, 0o777))
	expectError(t, receive(t, lead(t, d.Coordinator, time.Millisecond).result), cachalot.ErrInvalid)
	expectError(t, d.Election("boss").Lead(bounded(t), nil, nil), cachalot.ErrInvalid)
	expectError(t, receive(t, lead(t, coordinator(t, nil, filepath.Join(unsafe, "sock")), 0).result), cachalot.ErrDenied)
}

func TestOnOverrunIsCalledOnceAndNotBeforeTheDeadlineNears(t *testing.T) {
	d, before := newDouble(t), time.Now()
	c := lead(t, d.Coordinator, 2*time.Second)
	receive(t, c.terms)
	_ = d.Lose(bossKey) // on a slow machine it may have expired
	receive(t, c.overruns)
	expect(t, time.Since(before) > 1700*time.Millisecond, true)
	d.log.await(t, bossKey, "has not returned")
	expect(t, len(c.result)+len(c.terms), 0)
	c.cancel()
	must(t, c.end(t, nil))
	expect(t, len(c.overruns), 0)
}

func TestAnOverrunAfterAPauseDoesNotBlameTheWork(t *testing.T) {
	d := newDouble(t)
	c := lead(t, d.Coordinator, time.Minute)
	receive(t, c.terms)
	d.advance(time.Minute)
	receive(t, c.overruns)
	d.log.await(t, "has not returned")
	expect(t, d.log.count("was paused"), 1)
	expect(t, d.log.count("Make the work"), 0)
	c.cancel()
	must(t, c.end(t, nil))
}

func TestTheWatchdogOutlivesAFailedCoordinator(t *testing.T) {
	d := newDouble(t)
	c := lead(t, d.Coordinator, time.Minute)
	done := receive(t, c.terms).ctx.Done()
	panicInRelease(t, d.Coordinator)
	receive(t, done)
	d.advance(time.Minute)
	receive(t, c.overruns)
	expectError(t, c.end(t, nil), cachalot.ErrClosed)
}

// The test runs itself as the process that must end.
func TestAnOverrunEndsTheProcess(t *testing.T) {
	if log := os.Getenv("OVERRUN_LOG"); log != "" {
		overrun(log == "blocks")
		return
	}
	t.Parallel()
	for _, log := range []string{"works", "blocks"} {
		p := start(t, []string{"OVERRUN_LOG=" + log}, os.Args[0], "-test.run=^"+t.Name()+"$")
		receive(t, p.exited)
		expect(t, p.ProcessState.ExitCode(), 70)
		expect(t, strings.Contains(p.said(), "ending the process"), log == "works")
	}
}

func overrun(doesLogBlock bool) {
	config := &cachalot.Config{}
	if doesLogBlock {
		config.Logf = func(string, ...any) { select {} }
	}
	cluster := cachalot.NewTestCluster(config)
	clock := takeClock(cluster.Coordinator)
	_ = cluster.Election("boss").Lead(context.Background(), func(context.Context, *cachalot.HeldLock) error {
		for clock.advance(time.Minute); doesLogBlock; { // a busy work must not delay the end either
		}
		time.Sleep(patience)
		return nil
	}, nil)
}

// However the work ends or resigns, the lock is free and no watchdog is left.
func TestAPanicAGoexitOrAReleaseInTheWorkEndsTheTerm(t *testing.T) {
	d, overruns := newDouble(t), make(chan struct{}, 10)
	options := &cachalot.LeadOptions{TTL: time.Minute, OnOverrun: func() { overruns <- struct{}{} }}
	for _, each := range []struct {
		work      func(*cachalot.HeldLock)
		recovered any
	}{
		{func(*cachalot.HeldLock) { panic("a bug") }, "a bug"},
		{func(*cachalot.HeldLock) { runtime.Goexit() }, nil},
		{func(lock *cachalot.HeldLock) { lock.Release(); <-lock.Context().Done() }, nil},
	} {
		ended, work := make(chan any, 1), each.work
		go func() {
			defer func() { ended <- recover() }()
			_ = d.Election("boss").Lead(context.Background(), func(_ context.Context, lock *cachalot.HeldLock) error {
				work(lock)
				return nil
			}, options)
		}()
		expect(t, receive(t, ended) == each.recovered, true)
		must(t, acquire(t, d.Coordinator, bossKey, time.Minute, noWait).Release())
	}
	// A watchdog that was left would fire with that of this term.
	c := lead(t, d.Coordinator, time.Minute)
	receive(t, c.terms)
	d.advance(time.Hour)
	receive(t, c.overruns)
	c.cancel()
	must(t, c.end(t, nil))
	must(t, d.Drain(patience))
	expect(t, len(overruns), 0)
}

func TestLeadAcceptsTheContextOfALock(t *testing.T) {
	d := newDouble(t)
	outer := acquire(t, d.Coordinator, "outer", time.Hour, nil)
	result := inBackground(func() error {
		return d.Election("boss").Lead(outer.Context(), func(ctx context.Context, _ *cachalot.HeldLock) error {
			go d.Drain(patience)
			<-ctx.Done()
			return ctx.Err()
		}, nil)
	})
	must(t, receive(t, result))
	must(t, outer.Release())
}

func TestCallsWaitAfterARevocationAndAfterAnOverrun(t *testing.T) {
	t.Parallel()
	for _, cause := range []string{"revocation", "overrun"} {
		cluster := startCluster(t, 1)
		a := cluster.agents[0]
		client := coordinator(t, &cachalot.Config{Timeout: time.Hour, Logf: (&journal{}).logf}, a.socket)
		clock := takeClock(client)
		c := lead(t, client, 30*time.Second)
		work := receive(t, c.terms)
		left := work.lock.Remaining()
		if cause == "revocation" {
			must(t, cluster.local(t, 0).Revoke(bounded(t), bossKey, 0, "enough"))
			receive(t, work.ctx.Done())
			clock.advance(left - 9*time.Second)
			expectError(t, work.ctx.Err(), context.Canceled)
		} else {
			resume := a.pause(t)
			clock.advance(left - 9*time.Second)
			receive(t, work.ctx.Done())
			clock.advance(time.Minute)
			receive(t, c.overruns)
			resume()
		}
		must(t, acquire(t, client, "request", time.Minute, nil).Release())
	}
}

func TestInDangerNoCallWithoutAContextWaits(t *testing.T) {
	t.Parallel()
	for _, cause := range []string{"outage", "shutdown"} {
		cause := cause
		t.Run(cause, func(t *testing.T) {
			t.Parallel()
			cluster := startCluster(t, 1)
			a, other := cluster.agents[0], cluster.local(t, 0)
			client := coordinator(t, &cachalot.Config{Timeout: time.Hour, Logf: (&journal{}).logf}, a.socket)
			clock := takeClock(client)
			c := lead(t, client, 30*time.Second)
			work := receive(t, c.terms)
			take := func(key string) *cachalot.HeldLock { return acquire(t, client, key, time.Hour, nil) }
			open, late, handed, detached := take("open"), take("late"), take("handed"), take("detached")
			must(t, client.Lock("by key", time.Hour))
			if cause == "shutdown" {
				c.cancel()
			}
			must(t, take("before the danger").Release())

			resume, begun := a.pause(t), open.Context().Done()
			results := []<-chan error{inBackground(open.Release)}
			receive(t, begun)
			clock.advance(work.lock.Remaining() - 9*time.Second)
			for _, call := range []func() error{
				late.Release,
				func() error { _, err := handed.HandOver("heir"); return err },
				func() error { _, err := detached.Detach(time.Hour); return err },
				func() error { return client.Renew("by key", time.Hour) },
			} {
				results = append(results, inBackground(call))
			}
			for _, result := range results {
				err := receive(t, result)
				expectError(t, err, cachalot.ErrUnavailable, cachalot.ErrUnknown)
				expect(t, strings.Contains(err.Error(), "in danger"), true)
			}
			resume()
			c.cancel()
			must(t, c.end(t, nil))
			must(t, take("after the work").Release())
			for _, key := range []string{"open", "late", "handed", "detached"} {
				acquire(t, other, key, time.Minute, nil)
			}
			expectError(t, open.Release(), cachalot.ErrUnknown)
		})
	}
}
