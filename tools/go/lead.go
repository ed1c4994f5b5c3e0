package cachalot

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/cachalot/internal/holder"
)

const (
	defaultLeadTTL = 15 * time.Second
	// After a campaign has failed.
	campaignPause = time.Second
)

// LeadOptions are the settings of one Lead. Every field is optional.
type LeadOptions struct {
	// Label names this candidate to observers. The default is Config.Owner.
	Label string
	// TTL is the lease of the leadership. The default is 15 seconds.
	TTL time.Duration
	// OnOverrun replaces the exit of the process. It is called from another
	// goroutine, at most once in a term, and Lead goes on waiting for the work.
	OnOverrun func()
}

// Lead campaigns through outages of any length, and calls work each time this
// candidate becomes the leader. It resigns when work has returned or panicked, and
// renews the lock until then, even after Close. options may be nil.
//
// The context of work, which lock.Context returns too, ends in two cases:
//
//   - ctx has ended, or Drain or Close was called. Lead then returns the error of
//     work, or nil if that is the context's error or ErrClosed.
//   - The leadership is lost, or only a third of its latest confirmation is left.
//     Lead then logs the error of work, and campaigns again.
//
// If work returns before that, Lead returns its result, unless that matches
// ErrUnavailable: then Lead logs it, and campaigns again. Lead also returns the error
// of a campaign that no retry can cure, which matches ErrInvalid or ErrDenied.
//
// If work has not returned when the validity is about to end, Lead ends the
// process with exit code 70, so that no successor starts beside it.
func (e *Election) Lead(ctx context.Context, work func(ctx context.Context, lock *HeldLock) error, options *LeadOptions) error {
	c := e.coordinator
	defer c.driver.log.flush()
	if work == nil {
		return failure(ErrInvalid, "the work is nil").of("lead", e.key)
	}
	var settings LeadOptions
	if options != nil {
		settings = *options
	}
	if settings.TTL == 0 {
		settings.TTL = defaultLeadTTL
	}
	for !c.mustStopLeading(ctx) {
		lock, problem := c.acquire(ctx, &holder.Acquisition{
			Claim: (&Options{Owner: settings.Label}).claim(e.key, c.config.Owner),
			Terms: holder.Terms{TTL: settings.TTL, Renews: true, OutlastsClose: true},
			Wait:  holder.Never,
		})
		switch {
		case problem == nil:
			isFinal, err := newTerm(ctx, lock, settings.OnOverrun).run(work)
			if isFinal {
				return err
			}
			if err != nil {
				c.pauseCampaign(ctx, fmt.Errorf("cachalot: the work for %q failed in an outage: %w", e.key, err))
			}
		case c.mustStopLeading(ctx):
		case problem.Reason == ErrInvalid, problem.Reason == ErrDenied, c.driver.hasFailed():
			return problem.of("lead", e.key)
		default:
			c.pauseCampaign(ctx, problem.of("lead", e.key))
		}
	}
	return nil
}

func (c *Coordinator) pauseCampaign(ctx context.Context, cause error) {
	c.driver.log.printf("%v; campaigning again in %v", cause, campaignPause)
	select {
	case <-time.After(campaignPause):
	case <-ctx.Done():
	case <-c.shuttingDown:
	}
}

func (c *Coordinator) mustStopLeading(ctx context.Context) bool {
	return ctx.Err() != nil || isClosed(c.shuttingDown)
}

// run calls work and then resigns. Unless isFinal, Lead must campaign again, and
// err is the outage that has failed the work, if there was one.
func (t *term) run(work func(context.Context, *HeldLock) error) (isFinal bool, err error) {
	defer t.resign() // also after a panic or runtime.Goexit
	go t.watch(t.observe().now)
	if t.Err() == nil {
		err = work(t, t.lock)
	}
	c, status := t.lock.coordinator, t.check()
	switch {
	case c.mustStopLeading(t.parent):
		if errors.Is(err, context.Canceled) || errors.Is(err, t.parent.Err()) || errors.Is(err, ErrClosed) {
			return true, nil
		}
		return true, err
	case status.trouble == "":
		return !errors.Is(err, ErrUnavailable), err
	}
	if err != nil && !errors.Is(err, context.Canceled) {
		c.driver.log.printf("cachalot: the work for %q failed: %v", t.lock.key, err.Error())
	}
	c.driver.log.printf("cachalot: the work for %q has stopped because the leadership %s; campaigning again", t.lock.key, status.trouble)
	return false, nil
}
