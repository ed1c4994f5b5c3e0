package cachalot

import (
	"context"
	"strings"
	"time"
)

const electionPrefix = "election/"

// Leader describes the winner of an election.
type Leader struct {
	Token Token
	Label string
	Value string // what it has proclaimed
}

// Election chooses one leader among candidates in any language. The leader is
// the holder of the lock "election/NAME".
type Election struct {
	coordinator *Coordinator
	key         string
}

// Election returns the election name, for a candidate or an observer.
func (c *Coordinator) Election(name string) *Election { return &Election{c, electionPrefix + name} }

// Campaign waits until this candidate leads. It resigns by releasing the result.
// An empty label stands for Config.Owner.
func (e *Election) Campaign(ctx context.Context, label string, ttl time.Duration) (*HeldLock, error) {
	return e.CampaignWith(ctx, label, ttl, nil)
}

// CampaignWith is Campaign with options, which may be nil.
func (e *Election) CampaignWith(ctx context.Context, label string, ttl time.Duration, options *HoldOptions) (*HeldLock, error) {
	return e.coordinator.Acquire(ctx, e.key, ttl, &Options{Owner: label, HoldAtMost: options.holdAtMost()})
}

// stamp begins a leader's value, which the next leader inherits.
func stamp(token Token) string { return token.String() + " " }

// Proclaim tells observers up to 4076 bytes, such as the leader's address.
func (e *Election) Proclaim(ctx context.Context, leadership *HeldLock, value string) error {
	return leadership.SetValue(ctx, stamp(leadership.Token())+value, false)
}

// Leader returns the present leader, or nil.
func (e *Election) Leader(ctx context.Context) (*Leader, error) {
	state, err := e.coordinator.Get(ctx, e.key)
	if err != nil {
		return nil, err
	}
	return leaderOf(state), nil
}

// AwaitChange waits until the leader or its value differs from known, through
// outages of any length. nil stands for no leader.
func (e *Election) AwaitChange(ctx context.Context, known *Leader) (*Leader, error) {
	for {
		state, problem := e.coordinator.get(ctx, e.key, true)
		if problem != nil {
			return nil, problem.of("observe", e.key)
		}
		if leader := leaderOf(state); leader != known && (leader == nil || known == nil || *leader != *known) {
			return leader, nil
		}
		watcher, err := e.coordinator.Watch(ctx, e.key, &WatchOptions{Cursor: state.Cursor})
		if err == nil {
			_, err = watcher.Next(ctx)
		}
		if err != nil {
			return nil, err
		}
	}
}

func leaderOf(state *LockState) *Leader {
	if len(state.Holders) == 0 {
		return nil
	}
	first := state.Holders[0]
	leader := &Leader{Token: first.Token, Label: first.Owner}
	if leader.Label == "" {
		leader.Label = first.Agent
	}
	if prefix := stamp(first.Token); strings.HasPrefix(state.Value, prefix) {
		leader.Value = state.Value[len(prefix):]
	}
	return leader
}
