package tests

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"example.com/cachalot"
	"example.com/cachalot/internal/boottime"
)

func TestLocksByKey(t *testing.T) {
	t.Parallel()
	socket := startCluster(t, 1).agents[0].socket
	one := coordinator(t, &cachalot.Config{Owner: "one"}, socket)
	other := coordinator(t, nil, socket)
	must(t, one.Connect())
	must(t, one.Lock("job", time.Minute))

	err := other.Lock("job", time.Minute)
	expectError(t, err, cachalot.ErrHeld, cachalot.ErrRefused)
	var details *cachalot.Error
	expect(t, errors.As(err, &details), true)
	expect(t, details.Holder.Owner, "one")
	expect(t, details.Holder.Token, one.Held("job").Token())
	expectError(t, other.Renew("job", time.Minute), cachalot.ErrNotHeld, cachalot.ErrRefused)
	expectError(t, other.Release("job"), cachalot.ErrNotHeld, cachalot.ErrRefused)

	expectError(t, one.Renew("job", -time.Second), cachalot.ErrInvalid, cachalot.ErrRefused)
	must(t, one.Renew("job", time.Hour))
	list, err := other.List(bounded(t), "j")
	must(t, err)
	expect(t, list[0].Remaining > 50*time.Minute, true)
	locks, err := other.GetLocks()
	must(t, err)
	expect(t, fmt.Sprint(locks), "map[job:one]")

	must(t, one.Release("job"))
	expect(t, one.Held("job"), nil)
	must(t, other.Lock("job", time.Minute))
}

func TestWaitersAreServedInOrder(t *testing.T) {
	overBoth(t, func(t *testing.T, overTLS bool) {
		c := startCluster(t, 1)
		client := c.connect(t, overTLS, 0)
		lock := acquire(t, client, "job", time.Minute, nil)
		var waiters []<-chan result
		for i := 1; i <= 3; i++ {
			waiters = append(waiters, acquireLater(bounded(t), client, "job", 2*time.Second))
			c.agents[0].awaitWaiters(t, "job", i)
		}
		time.Sleep(2 * time.Second) // the waiters' leases are shorter than their wait
		for _, waiter := range waiters {
			must(t, lock.Release())
			expectError(t, lock.Err(), cachalot.ErrReleased)
			expect(t, lock.Remaining(), 0)
			must(t, lock.Release())
			next := granted(t, waiter)
			expect(t, next.Token() > lock.Token(), true)
			lock = next
		}
		expectKept(t, lock, 3*time.Second, client)
	})
}

func TestAWaitEnds(t *testing.T) {
	overBoth(t, func(t *testing.T, overTLS bool) {
		c := startCluster(t, 1)
		holder, client := c.connect(t, overTLS, 0), c.connect(t, overTLS, 0)
		lock := acquire(t, holder, "job", time.Minute, nil)
		_, err := client.Acquire(bounded(t), "job", time.Minute, &cachalot.Options{Wait: 200 * time.Millisecond})
		expectError(t, err, cachalot.ErrTimedOut, cachalot.ErrRefused)

		ctx, cancel := context.WithCancel(bounded(t))
		cancelled, closed := acquireLater(ctx, client, "job", time.Minute), acquireLater(bounded(t), client, "job", time.Minute)
		c.agents[0].awaitWaiters(t, "job", 2)
		cancel()
		err = receive(t, cancelled).err
		expectError(t, err, context.Canceled, cachalot.ErrUnknown)
		expect(t, err.Error(), `cachalot: acquire "job": context canceled (it may have taken effect)`)
		c.agents[0].awaitWaiters(t, "job", 1)
		must(t, client.Close())
		expectError(t, receive(t, closed).err, cachalot.ErrClosed)
		c.agents[0].awaitWaiters(t, "job", 0)
		expectError(t, client.Lock("other", time.Minute), cachalot.ErrClosed, cachalot.ErrRefused)

		must(t, holder.Close())
		expectError(t, lock.Err(), cachalot.ErrReleased)
		must(t, lock.Release())
		must(t, c.local(t, 0).Lock("job", time.Minute))
	})
}

func TestACloseLeavesTheReleaseToTheHolder(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	client, other := c.local(t, 0), c.local(t, 0)
	lock := acquire(t, client, "handle", time.Hour, nil)
	acquire(t, client, "forgotten", 4*time.Second, nil)
	must(t, client.Lock("plain", time.Hour))
	must(t, client.Close())
	expectError(t, lock.Err(), cachalot.ErrReleased)
	expect(t, lock.Remaining() > 0, true)
	for key, release := range map[string]func() error{
		"handle": lock.Release,
		"plain":  func() error { return client.Release("plain") },
	} {
		expectError(t, other.Lock(key, time.Minute), cachalot.ErrHeld)
		must(t, release())
		must(t, other.Lock(key, time.Minute))
	}
	acquire(t, other, "forgotten", time.Minute, nil)
}

func TestACloseReportsALockWhoseLeaseOutlastsItsValidity(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	served, unserved := c.connect(t, true, 0), c.connect(t, true, 0)
	acquire(t, served, "first", time.Hour, nil)
	acquire(t, unserved, "second", time.Hour, nil)
	brief := c.connect(t, true, 0)
	acquire(t, brief, "brief", 10*time.Second, nil)
	must(t, brief.Close())
	err := served.Close()
	expectError(t, err, cachalot.ErrUnavailable, cachalot.ErrUnknown)
	expect(t, strings.Contains(err.Error(), "within a minute"), true)
	c.agents[0].end(t, syscall.SIGKILL)
	err = unserved.Close()
	expectError(t, err, cachalot.ErrUnavailable, cachalot.ErrUnknown)
	expect(t, strings.Contains(err.Error(), "whole leases"), true)
}

func TestEachOutageIsLoggedOnce(t *testing.T) {
	t.Parallel()
	a, lines := startCluster(t, 1).agents[0], make(chan string, 100)
	logf := func(format string, arguments ...any) { lines <- fmt.Sprintf(format, arguments...) }
	client := coordinator(t, &cachalot.Config{Timeout: time.Second, Logf: logf}, a.socket)
	for outage := 0; outage < 2; outage++ {
		a.end(t, syscall.SIGKILL)
		var waiters []<-chan result
		for i := 0; i < 20; i++ {
			waiters = append(waiters, acquireLater(bounded(t), client, fmt.Sprint("job", outage, i), time.Minute))
		}
		line := receive(t, lines)
		expect(t, strings.Contains(line, "still waiting") && strings.Contains(line, a.socket), true)
		expectError(t, client.Connect(), cachalot.ErrUnavailable)
		a.process = start(t, nil, a.words...)
		for _, waiter := range waiters {
			granted(t, waiter)
		}
		expect(t, len(lines), 0)
	}
}

func TestACancelledWatchFreesItsPlace(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	watches := func() int {
		var status struct{ Limits map[string]struct{ Used int } }
		must(t, json.Unmarshal([]byte(cli(t, "status", "--json", "--agent", c.agents[0].socket)), &status))
		return status.Limits["client_watches"].Used
	}
	client := c.local(t, 0)
	watcher, err := client.Watch(bounded(t), "quiet", nil)
	must(t, err)
	ctx, cancel := context.WithCancel(bounded(t))
	ended := make(chan error)
	go func() {
		_, err := watcher.Next(ctx)
		ended <- err
	}()
	await(t, "the watch", func() bool { return watches() == 1 })
	cancel()
	expectError(t, receive(t, ended), context.Canceled)
	must(t, client.Lock("follows the withdrawal", time.Minute))
	expect(t, watches(), 0)
}

func TestModesPermitsAndDeadlocks(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	client := c.local(t, 0)
	first := acquire(t, client, "page", time.Minute, &cachalot.Options{Mode: cachalot.Shared})
	second := acquire(t, client, "page", time.Minute, &cachalot.Options{Mode: cachalot.Shared})
	expectError(t, client.Lock("page", time.Minute), cachalot.ErrHeld)
	upgrade := make(chan result, 1)
	go func(ctx context.Context) {
		lock, err := client.Acquire(ctx, "page", time.Minute, &cachalot.Options{Holding: []cachalot.Token{first.Token()}})
		upgrade <- result{lock, err}
	}(bounded(t))
	c.agents[0].awaitWaiters(t, "page", 1)
	_, err := client.Acquire(bounded(t), "page", time.Minute, &cachalot.Options{Holding: []cachalot.Token{second.Token()}})
	expectError(t, err, cachalot.ErrDeadlock, cachalot.ErrRefused)
	must(t, second.Release())
	granted(t, upgrade)

	acquire(t, client, "pool", time.Minute, &cachalot.Options{Permits: 3, Takes: 2})
	one := &cachalot.Options{Permits: 3, Wait: cachalot.NoWait, Delay: time.Second}
	acquire(t, client, "pool", time.Minute, one)
	_, err = client.Acquire(bounded(t), "pool", time.Minute, one)
	expectError(t, err, cachalot.ErrHeld)
}

func TestSeveralKeysAndValuesWithAnyBytes(t *testing.T) {
	t.Parallel()
	client := startCluster(t, 1).local(t, 0)
	const key, value = "a \xff+&\x00é", "\xfe\x00\"value"
	lock := acquire(t, client, key, time.Minute, &cachalot.Options{Owner: "\xfd"})
	expect(t, lock.Value(), "")
	must(t, lock.SetValue(bounded(t), value, true))
	expectError(t, lock.SetValue(bounded(t), strings.Repeat("x", 5000), true), cachalot.ErrInvalid, cachalot.ErrRefused)
	list, err := client.List(bounded(t), key[:5])
	must(t, err)
	expect(t, list[0].Key+list[0].Owner, key+"\xfd")
	must(t, lock.Release())
	expectError(t, lock.SetValue(bounded(t), "late", true), cachalot.ErrReleased, cachalot.ErrRefused)
	locks, err := client.GetLocks()
	must(t, err)
	expect(t, len(locks), 0)

	both := acquire(t, client, "b", time.Minute, &cachalot.Options{Also: []cachalot.Key{{Name: key, Mode: cachalot.Shared}}})
	expect(t, strings.Join(both.Values(), ","), ","+value)
	expectError(t, client.Lock(key, time.Minute), cachalot.ErrHeld)
}

func TestAListHasAllPages(t *testing.T) {
	t.Parallel()
	client := startCluster(t, 1).local(t, 0)
	const requests, keys = 70, 16
	for i := 0; i < requests; i++ {
		options := &cachalot.Options{Mode: cachalot.Shared}
		for k := 1; k < keys; k++ {
			options.Also = append(options.Also, cachalot.Key{Name: fmt.Sprint("\xff ", k), Mode: cachalot.Shared})
		}
		acquire(t, client, "first", time.Minute, options)
	}
	list, err := client.List(bounded(t), "")
	must(t, err)
	expect(t, len(list), requests*keys)
}

func TestGoroutinesExcludeEachOther(t *testing.T) {
	overBoth(t, func(t *testing.T, overTLS bool) {
		client, ctx := startCluster(t, 1).connect(t, overTLS, 0), bounded(t)
		var running sync.WaitGroup
		for i := 0; i < 8; i++ {
			running.Add(1)
			go func() {
				defer running.Done()
				for round := 0; round < 10; round++ {
					lock, err := client.Acquire(ctx, "count", time.Minute, nil)
					if err == nil {
						if err = lock.SetValue(ctx, lock.Value()+"x", true); err == nil {
							err = lock.Release()
						}
					}
					if err != nil {
						t.Error(err)
					}
				}
			}()
		}
		running.Wait()
		expect(t, len(acquire(t, client, "count", time.Minute, nil).Value()), 80)
	})
}

func TestTheContextEndsBeforeTheLease(t *testing.T) {
	t.Parallel()
	client := startCluster(t, 1).local(t, 0)
	const ttl = 2 * time.Second
	before := time.Now()
	lock := acquire(t, client, "job", ttl, &cachalot.Options{NoRenew: true})
	work, cancel := context.WithCancel(lock.Context())
	defer cancel()
	granted(t, acquireLater(bounded(t), client, "job", ttl))
	expectError(t, work.Err(), context.Canceled)
	expect(t, time.Since(before) > ttl*9/10, true)
	expect(t, lock.Remaining(), 0)
	expectError(t, lock.Err(), cachalot.ErrExpired, cachalot.ErrNotHeld)
	expectError(t, lock.Renew(bounded(t), ttl), cachalot.ErrExpired, cachalot.ErrRefused)
	expectError(t, lock.Release(), cachalot.ErrExpired, cachalot.ErrRefused)
}

// Not parallel, because it moves the clock of all locks.
func TestAContextThatIsFirstRequestedAfterTheReleaseHasEnded(t *testing.T) {
	cluster := cachalot.NewTestCluster(nil)
	defer cluster.Close()
	lock, err := cluster.Acquire(context.Background(), "k", time.Minute, nil)
	must(t, err)
	must(t, lock.Release())
	if lock.Context().Err() == nil {
		t.Error("the context of a released lock has not ended")
	}
}

func TestTheContextEndsAfterASuspend(t *testing.T) {
	client := startCluster(t, 1).local(t, 0)
	// The periodic check would end the context too, but never before it is due.
	// A round in which the machine was too slow to tell the two apart is repeated.
	for round, bound := 0, bounded(t); ; round++ {
		must(t, bound.Err())
		key := strconv.Itoa(round)
		asked := acquire(t, client, key, time.Hour, nil)
		beforeNextCheck := time.Now().Add(800 * time.Millisecond)
		awaited := acquire(t, client, "awaited"+key, time.Hour, nil).Context().Done()
		time.Sleep(100 * time.Millisecond)
		boottime.SimulateSuspend(2 * time.Hour)
		expectError(t, asked.Context().Err(), context.Canceled)
		receive(t, awaited)
		isFirst := time.Now().Before(beforeNextCheck)
		acquire(t, client, key, time.Hour, nil) // the lost lock was released
		expectError(t, asked.Err(), cachalot.ErrExpired)
		if isFirst {
			return
		}
	}
}

func TestMistakesAreRefused(t *testing.T) {
	t.Parallel()
	access := filepath.Join(t.TempDir(), "access")
	must(t, os.WriteFile(access, []byte(fmt.Sprintf("user:%d acquire,administer *\ncert:web acquire jobs/*\n", os.Geteuid())), 0o600))
	c := startCluster(t, 1, "--access-file", access)
	client, socket := c.local(t, 0), c.agents[0].socket
	for _, err := range []error{
		client.Lock("", time.Minute),
		client.Lock(strings.Repeat("k", 1<<20), time.Minute),
		client.Lock("job", 0),
		coordinator(t, nil, ",").Connect(),
		coordinator(t, nil, "a:b:c").Connect(),
		coordinator(t, nil, c.agents[0].clients).Connect(),
		coordinator(t, &cachalot.Config{AgentUser: "no such user"}, socket).Connect(),
	} {
		expectError(t, err, cachalot.ErrInvalid, cachalot.ErrRefused)
	}
	remote := c.connect(t, true, 0)
	must(t, remote.Lock("jobs/mail", time.Minute))
	expectError(t, remote.Lock("payroll", time.Minute), cachalot.ErrDenied, cachalot.ErrRefused)

	absent := coordinator(t, &cachalot.Config{Timeout: 100 * time.Millisecond}, socket+".absent")
	expectError(t, absent.Connect(), cachalot.ErrUnavailable, cachalot.ErrRefused)
	expectError(t, absent.Lock("job", time.Minute), cachalot.ErrUnavailable, cachalot.ErrRefused)
	must(t, coordinator(t, nil, socket+".absent,"+socket).Connect())

	must(t, os.Chmod(filepath.Dir(socket), 0o777))
	expectError(t, coordinator(t, nil, socket).Connect(), cachalot.ErrDenied, cachalot.ErrRefused)
}

func TestCertificatesAreChecked(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	foreign := &cluster{pki: t.TempDir()}
	cli(t, "cert", "ca", "--dir", foreign.pki)
	cli(t, "cert", "client", "web", "--dir", foreign.pki)
	refuses := func(config *cachalot.Config, reason error, text string) {
		t.Helper()
		err := coordinator(t, config, c.agents[0].clients).Lock("job", time.Minute)
		expectError(t, err, reason, cachalot.ErrRefused)
		if !strings.Contains(err.Error(), text) {
			t.Fatalf("got %v, want %q", err, text)
		}
	}
	refuses(foreign.credentials(), cachalot.ErrDenied, "is not trusted")
	config := foreign.credentials()
	config.CAFile = c.file("ca.pem")
	refuses(config, cachalot.ErrInvalid, "is not signed")
	config.CRLFile = ""
	refuses(config, cachalot.ErrDenied, "refuses our certificate")

	// Only the client gets the list that revokes the agent.
	copied := &cluster{pki: filepath.Join(t.TempDir(), "pki")}
	receive(t, start(t, nil, "cp", "-a", c.pki, copied.pki).exited)
	cli(t, "cert", "revoke", "n0", "--dir", copied.pki)
	refuses(copied.credentials(), cachalot.ErrDenied, "is revoked")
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

func TestTextOfOtherClientsIsEscapedInErrors(t *testing.T) {
	t.Parallel()
	cluster := cachalot.NewTestCluster(&cachalot.Config{Owner: "a\x1b\nb"})
	defer cluster.Close()
	lock := acquire(t, cluster.Coordinator, "job", time.Minute, nil)
	held := cluster.Lock("job", time.Minute)
	must(t, cluster.Revoke(bounded(t), "job", 0, "c\x1b\nd"))
	receive(t, lock.Context().Done())
	expect(t, strings.ContainsAny(held.Error()+lock.Err().Error(), "\x1b\n"), false)
}

func TestARevokedLockThatIsDetachedIsReleased(t *testing.T) {
	t.Parallel()
	cluster := cachalot.NewTestCluster(nil)
	defer cluster.Close()
	lock := acquire(t, cluster.Coordinator, "job", time.Minute, nil)
	must(t, cluster.Revoke(bounded(t), "job", 0, "enough"))
	receive(t, lock.Context().Done())
	_, err := lock.Detach(time.Minute)
	expectError(t, err, cachalot.ErrRevoked)
	must(t, cluster.Lock("job", time.Minute))
}

func TestATicketWorksAgainAfterAnAdoptionThatIsCancelled(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	client, process := c.local(t, 0), c.agents[0].Process
	ticket, err := acquire(t, client, "job", time.Minute, nil).Detach(time.Hour)
	must(t, err)
	must(t, process.Signal(syscall.SIGSTOP))
	await(t, "the pause", func() bool {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", process.Pid))
		return strings.Contains(string(status), "(stopped)")
	})
	ctx, cancel := context.WithTimeout(bounded(t), 100*time.Millisecond)
	defer cancel()
	_, err = client.Adopt(ctx, ticket, time.Minute)
	must(t, process.Signal(syscall.SIGCONT))
	expectError(t, err, context.DeadlineExceeded, cachalot.ErrUnknown)
	lock, err := client.Adopt(bounded(t), ticket, time.Minute)
	must(t, err)
	must(t, lock.Release())
	acquire(t, client, "job", time.Minute, nil)
}

func TestAnObserverAwaitsEachLeader(t *testing.T) {
	t.Parallel()
	cluster := cachalot.NewTestCluster(nil)
	defer cluster.Close()
	election := cluster.Election("boss")
	leadership, err := election.Campaign(bounded(t), "first", time.Minute)
	must(t, err)
	leader, err := election.AwaitChange(bounded(t), nil)
	must(t, err)
	expect(t, *leader, cachalot.Leader{Token: leadership.Token(), Label: "first"})
	must(t, cluster.Lose("election/boss"))
	expectError(t, leadership.Err(), cachalot.ErrExpired)
	leader, err = election.AwaitChange(bounded(t), leader)
	must(t, err)
	expect(t, leader == nil, true)
}
