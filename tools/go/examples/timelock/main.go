// Timelock is the time-based example: several processes, one lock, one winner.
//
//	timelock AGENT LOCK_TIME
//
// Run it in three terminals. Each waits for LOCK_TIME and tries to take
// "example-key" for two minutes. One succeeds, and renews the lock after 45
// seconds; all print the holder every ten seconds. Ctrl+C releases the lock.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"example.com/cachalot"
)

const (
	key            = "example-key"
	lease          = 2 * time.Minute
	renewAfter     = 45 * time.Second
	statusInterval = 10 * time.Second
)

const usage = `Usage: timelock AGENT LOCK_TIME
  AGENT      socket paths or HOST:PORT, separated by commas; "" for the default
  LOCK_TIME  14:30, 14:30:15, 2026-11-23T14:30:00Z or +30s`

func say(format string, arguments ...any) {
	fmt.Println(time.Now().Format("15:04:05.000"), fmt.Sprintf(format, arguments...))
}

func parseTime(text string, now time.Time) (time.Time, error) {
	if after, err := time.ParseDuration(text); err == nil && strings.HasPrefix(text, "+") {
		return now.Add(after), nil
	}
	for _, layout := range []string{"15:04", "15:04:05"} {
		if t, err := time.Parse(layout, text); err == nil {
			return time.Date(now.Year(), now.Month(), now.Day(), t.Hour(), t.Minute(), t.Second(), 0, now.Location()), nil
		}
	}
	if t, err := time.Parse(time.RFC3339, text); err == nil {
		return t, nil
	}
	return now, fmt.Errorf("%q is not a time; write 14:30, 14:30:15, 2026-11-23T14:30:00Z or +30s", text)
}

func sayHolder(coordinator *cachalot.Coordinator) {
	if locks, err := coordinator.GetLocks(); err != nil {
		say("the holder is unknown: %v", err)
	} else if owner, isHeld := locks[key]; isHeld {
		say("%s is held by %q", key, owner)
	} else {
		say("%s is free", key)
	}
}

// watch prints the holder, and renews our own lock once, until ctx ends.
func watch(ctx context.Context, coordinator *cachalot.Coordinator) {
	var renewal <-chan time.Time
	var lost <-chan struct{}
	lock := coordinator.Held(key)
	if lock != nil {
		say("locked %s for %v, token %v", key, lease, lock.Token())
		renewal, lost = time.After(renewAfter), lock.Context().Done()
	}
	status := time.NewTicker(statusInterval)
	defer status.Stop()
	for {
		select {
		case <-status.C:
			sayHolder(coordinator)
		case <-renewal:
			if err := coordinator.Renew(key, lease); err != nil {
				say("not renewed: %v", err)
			} else {
				say("renewed for another %v", lease)
			}
		case <-lost:
			say("lost %s: %v", key, lock.Err())
			renewal, lost = nil, nil
			_ = lock.Release() // after a revocation, the next holder need not wait
		case <-ctx.Done():
			return
		}
	}
}

func run(agent string, moment time.Time) error {
	coordinator := cachalot.NewCoordinator(agent, nil, nil)
	defer coordinator.Close()
	if err := coordinator.Connect(); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	say("connected; trying for %s at %s", key, moment.Local().Format("15:04:05"))
	select {
	case <-time.After(time.Until(moment)):
	case <-ctx.Done():
		return nil
	}

	if err := coordinator.Lock(key, lease); errors.Is(err, cachalot.ErrHeld) {
		say("not locked: %v", err)
	} else if err != nil {
		return err
	}
	watch(ctx, coordinator)
	stop() // a second Ctrl+C ends the process at once
	if coordinator.Held(key) != nil {
		if err := coordinator.Release(key); err != nil {
			return err
		}
		say("released %s", key)
	}
	return nil
}

func exit(code int, message any) {
	fmt.Fprintln(os.Stderr, message)
	os.Exit(code)
}

func main() {
	if len(os.Args) != 3 {
		exit(2, usage)
	}
	now := time.Now()
	moment, err := parseTime(os.Args[2], now)
	if err != nil {
		exit(2, err)
	}
	if moment.Before(now) {
		exit(2, fmt.Sprintf("%q is in the past", os.Args[2]))
	}
	if err := run(os.Args[1], moment); err != nil {
		exit(1, err)
	}
}
