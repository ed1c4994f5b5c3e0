package cachalot

import (
	"context"
	"time"

	"example.com/cachalot/internal/holder"
	"example.com/cachalot/internal/wire"
)

const watchPoll = "30s"

// LockInfo describes one holder of a lock.
type LockInfo struct {
	Key       string
	Token     Token
	Owner     string
	Agent     string        // the member through which the lock is held
	Remaining time.Duration // of the lease, when the agent answered
	Mode      Mode          // empty for a semaphore
	Takes     int           // of a semaphore's permits
	Revoked   string        // the reason, if it was revoked and is not released yet
}

// Waiter describes one request in a queue.
type Waiter struct {
	Owner string
	Agent string
	Mode  Mode // empty for a semaphore
	Takes int  // of a semaphore's permits
}

// LockState is one lock at one instant.
type LockState struct {
	Holders []LockInfo
	Waiters []Waiter // the next one first
	More    bool     // there are more than 1000 holders or waiters
	Value   string
	Cursor  string // a watch from here misses nothing
}

// MemberInfo describes one member of the cluster.
type MemberInfo struct {
	Name, Address, State, Role string
}

// Event is something that happened to a lock.
type Event struct {
	// Kind is "granted", "wanted", "gave-up", "value-set", "revoked", "released",
	// "lost", "expired", "session-ended" or "delay-ended". "missed" stands for
	// events that the cluster no longer has: read the locks again.
	Kind   string
	Key    string
	Token  Token // zero for a waiter
	Owner  string
	Agent  string
	Value  string // of "value-set"
	Reason string // of "revoked"
}

func toLockInfo(item *wire.Item) LockInfo {
	return LockInfo{
		Key:       item.ExactKey(),
		Token:     Token(item.Token),
		Owner:     wire.Join(item.Owner, item.OwnerBase64),
		Agent:     item.Agent(),
		Remaining: time.Duration(item.RemainingMs) * time.Millisecond,
		Mode:      Mode(item.Mode),
		Takes:     item.Takes,
		Revoked:   wire.Join(item.Revoked, item.RevokedBase64),
	}
}

// toHolders leaves out keys that have only a value or waiters.
func toHolders(items []wire.Item) (holders []LockInfo) {
	for i := range items {
		if items[i].Token != 0 {
			holders = append(holders, toLockInfo(&items[i]))
		}
	}
	return holders
}

// ask repeats a request for Config.Timeout, or if isEndless until ctx ends.
func (c *Coordinator) ask(ctx context.Context, route string, body wire.Body, isEndless bool) (*wire.Reply, *Error) {
	if c.invalid != nil {
		return nil, c.invalid
	}
	return c.driver.call(ctx, func(onDone holder.Handler) *holder.Call {
		return c.driver.holder.Query(route, body, isEndless, onDone)
	})
}

func (c *Coordinator) read(ctx context.Context, route string, body wire.Body) (*wire.Reply, *Error) {
	return c.ask(ctx, route, body, false)
}

func (c *Coordinator) awaitReady(ctx context.Context) *Error {
	_, err := c.read(ctx, "hello", wire.Body{})
	return err
}

// Get returns the holders, waiters and value of key.
func (c *Coordinator) Get(ctx context.Context, key string) (*LockState, error) {
	state, err := c.get(ctx, key, false)
	return state, err.of("get", key)
}

func (c *Coordinator) get(ctx context.Context, key string, isEndless bool) (*LockState, *Error) {
	reply, err := c.ask(ctx, "lock", wire.BodyOf(wire.NameOf(key, 0), wire.Who{}), isEndless)
	if err != nil {
		return nil, err
	}
	state := &LockState{Holders: toHolders(reply.Locks), More: reply.More, Value: wire.Join(reply.Value, reply.ValueBase64), Cursor: reply.Cursor}
	for i := range reply.Waiters {
		info := toLockInfo(&reply.Waiters[i])
		state.Waiters = append(state.Waiters, Waiter{info.Owner, info.Agent, info.Mode, info.Takes})
	}
	return state, nil
}

// List returns the holders of all keys that begin with prefix, ordered by key.
// A long list is read in pages, and is then not a snapshot.
func (c *Coordinator) List(ctx context.Context, prefix string) ([]LockInfo, error) {
	var locks []LockInfo
	for body := (wire.Body{Extras: &wire.Extras{Prefix: wire.Bytes(prefix)}}); ; {
		page, err := c.read(ctx, "locks", body)
		if err != nil {
			return nil, err.of("list", prefix)
		}
		if locks = append(locks, toHolders(page.Locks)...); !page.More || len(page.Locks) == 0 {
			return locks, nil
		}
		last := &page.Locks[len(page.Locks)-1]
		body.Extras = &wire.Extras{Prefix: body.Prefix, After: []byte(last.ExactKey()), AfterToken: last.Token}
	}
}

// Members lists the members of the cluster by name.
func (c *Coordinator) Members(ctx context.Context) ([]MemberInfo, error) {
	reply, err := c.read(ctx, "members", wire.Body{})
	if err != nil {
		return nil, err.of("list the members", "")
	}
	members := make([]MemberInfo, len(reply.Members))
	for i, each := range reply.Members {
		members[i] = MemberInfo{each.MemberName, each.Address, each.State, each.Role}
	}
	return members, nil
}

// Verify asks the leader whether token holds key. It fails with ErrNotHeld if not.
func (c *Coordinator) Verify(ctx context.Context, key string, token Token) error {
	_, err := c.read(ctx, "verify", wire.BodyOf(wire.NameOf(key, int64(token)), wire.Who{}))
	return err.of("verify", key)
}

// Revoke tells the holder of key with token, or all its holders if token is zero,
// to release it. The lock passes on when they have, or within about a minute.
func (c *Coordinator) Revoke(ctx context.Context, key string, token Token, reason string) error {
	// A repetition could hit the next holder, so it first finds an agent that answers.
	err := c.awaitReady(ctx)
	if err == nil {
		body := wire.BodyOf(wire.NameOf(key, int64(token)), wire.Who{})
		body.Extras = &wire.Extras{Reason: []byte(reason)}
		_, err = c.ask(ctx, "revoke", body, false)
	}
	return err.of("revoke", key)
}

// WatchOptions are the settings of one Watch. Every field is optional.
type WatchOptions struct {
	// Prefix watches all keys that begin with the given one.
	Prefix bool
	// Cursor, from Get, says where to begin. The default is now.
	Cursor string
}

// Watcher reads events in order. It is not safe for concurrent use, and needs
// no closing.
type Watcher struct {
	coordinator *Coordinator
	key         string
	isPrefix    bool
	cursor      string
	events      []Event
}

// Watch returns a Watcher of key. options may be nil. Once an agent has answered
// this coordinator, Watch waits through an outage until ctx ends.
func (c *Coordinator) Watch(ctx context.Context, key string, options *WatchOptions) (*Watcher, error) {
	w := &Watcher{coordinator: c, key: key}
	if options != nil {
		w.isPrefix, w.cursor = options.Prefix, options.Cursor
	}
	if w.cursor != "" {
		return w, nil
	}
	wasAnswered := c.driver.wasAnswered.Load()
	reply, err := c.ask(ctx, "events", w.request(""), wasAnswered)
	if err != nil && err.Reason == ErrUnavailable && !wasAnswered && c.driver.wasAnswered.Load() {
		reply, err = c.ask(ctx, "events", w.request(""), true)
	}
	if err != nil {
		return nil, err.of("watch", key)
	}
	w.cursor = reply.Cursor
	return w, nil
}

func (w *Watcher) request(wait string) wire.Body {
	body := wire.Body{Wait: wait, Extras: &wire.Extras{Cursor: w.cursor}}
	if w.isPrefix {
		body.Prefix = wire.Bytes(w.key)
	} else {
		body.Name = wire.NameOf(w.key, 0)
	}
	return body
}

// Next waits for the next event, through outages of any length, until ctx ends.
// A watch past the client's share fails with ErrBusy after Config.Timeout.
func (w *Watcher) Next(ctx context.Context) (Event, error) {
	for len(w.events) == 0 {
		reply, err := w.coordinator.ask(ctx, "events", w.request(watchPoll), true)
		if err != nil {
			return Event{}, err.of("watch", w.key)
		}
		if w.cursor = reply.Cursor; reply.Missed {
			return Event{Kind: "missed", Key: w.key}, nil
		}
		for i := range reply.Events {
			item := &reply.Events[i]
			info := toLockInfo(item)
			value, reason := wire.Join(item.Value, item.ValueBase64), wire.Join(item.Reason, item.ReasonBase64)
			w.events = append(w.events, Event{item.Event, info.Key, info.Token, info.Owner, info.Agent, value, reason})
		}
	}
	event := w.events[0]
	w.events = w.events[1:]
	return event, nil
}
