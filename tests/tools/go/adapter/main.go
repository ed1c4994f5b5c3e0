// Command adapter connects the package to the conformance suite (tests/conformance/README.md).
// With --double it wraps a TestCluster, and with --core the I/O-free core.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"example.com/cachalot"
	"example.com/cachalot/internal/boottime"
)

type object = map[string]any

type request struct {
	ID, Lock, Watch, Permits     int
	Op, Key, Owner, Heir, Prefix string
	Name, Label, Value, Ticket   string
	Mode                         cachalot.Mode
	Also                         []string
	Takes                        int
	Holding                      []struct{ Lock int }
	Work, Stays                  bool
	IsPrefix                     bool           `json:"is_prefix"`
	Token                        cachalot.Token `json:",string"`
	TTL                          time.Duration  `json:"ttl_ms"`
	Wait                         time.Duration  `json:"wait_ms"`
	Hold                         time.Duration  `json:"hold_ms"`
	Delay                        time.Duration  `json:"delay_ms"`
	Duration                     time.Duration  `json:"duration_ms"`
	Timeout                      time.Duration  `json:"timeout_ms"`
}

type adapter struct {
	*cachalot.Coordinator
	double *cachalot.TestCluster
	// By the id of a request.
	objects, cancellations sync.Map
}

func main() {
	a := &adapter{}
	switch os.Args[len(os.Args)-1] {
	case "--core":
		serveCore()
		return
	case "--double":
		a.double = cachalot.NewTestCluster(nil)
		a.Coordinator = a.double.Coordinator
	default:
		a.Coordinator = cachalot.NewCoordinator("", nil, nil)
	}
	var printing sync.Mutex
	say := func(line object) {
		printing.Lock()
		defer printing.Unlock()
		if json.NewEncoder(os.Stdout).Encode(line) != nil {
			os.Exit(1)
		}
	}
	say(object{"client": "Go"})
	for input := json.NewDecoder(os.Stdin); ; {
		r := request{TTL: time.Hour / time.Millisecond, Stays: true}
		if input.Decode(&r) != nil {
			break
		}
		ctx, cancel := context.WithCancel(context.Background())
		a.cancellations.Store(r.ID, cancel)
		go func() {
			response := object{"id": r.ID, "outcome": "ok"}
			if err := a.run(ctx, &r, response); err != nil {
				response["outcome"], response["text"] = outcomeOf(err), err.Error()
				if failure := (*cachalot.Error)(nil); errors.As(err, &failure) {
					response["detail"] = fmt.Sprintf("%v %+v", failure.Reason, failure.Holder)
				}
			}
			say(response)
		}()
	}
	if a.Close() != nil {
		os.Exit(1)
	}
}

func outcomeOf(err error) string {
	switch {
	case errors.Is(err, cachalot.ErrUnknown):
		return "unknown"
	case errors.Is(err, cachalot.ErrHeld):
		return "held"
	case errors.Is(err, cachalot.ErrTimedOut):
		return "timed-out"
	case errors.Is(err, cachalot.ErrNotHeld):
		return "not-held"
	case errors.Is(err, context.Canceled):
		return "cancelled"
	}
	return "refused"
}

func (a *adapter) take(ctx context.Context, r *request) (*cachalot.HeldLock, error) {
	switch r.Op {
	case "adopt":
		return a.Adopt(ctx, r.Ticket, r.TTL*time.Millisecond)
	case "campaign":
		lock, err := a.Election(r.Name).Campaign(ctx, r.Label, time.Minute)
		if err == nil {
			err = a.Election(r.Name).Proclaim(ctx, lock, r.Value)
		}
		return lock, err
	}
	options := cachalot.Options{Wait: r.Wait * time.Millisecond, HoldAtLeast: r.Hold * time.Millisecond,
		Owner: r.Owner, Mode: r.Mode, Permits: r.Permits, Takes: r.Takes, Delay: r.Delay * time.Millisecond}
	for _, each := range r.Holding {
		lock, _ := a.objects.Load(each.Lock)
		options.Holding = append(options.Holding, lock.(*cachalot.HeldLock).Token())
	}
	if r.Wait == 0 {
		options.Wait = cachalot.NoWait
	}
	for _, key := range r.Also {
		options.Also = append(options.Also, cachalot.Key{Name: key})
	}
	return a.Acquire(ctx, r.Key, r.TTL*time.Millisecond, &options)
}

func (a *adapter) run(ctx context.Context, r *request, response object) (err error) {
	found, _ := a.objects.Load(r.Lock)
	lock, _ := found.(*cachalot.HeldLock)
	switch r.Op {
	case "acquire", "adopt", "campaign":
		if lock, err = a.take(ctx, r); err == nil {
			a.objects.Store(r.ID, lock)
			if r.Work {
				lock.Context() // marks it as in use
			}
			response["token"], response["value"] = lock.Token().String(), lock.Value()
			response["detail"] = lock.Values()
		}
	case "cancel":
		cancel, _ := a.cancellations.Load(r.Lock)
		cancel.(context.CancelFunc)()
	case "close":
		return a.Close()
	case "drain":
		timedOut := &cachalot.DrainError{Keys: []string{}}
		if err = a.Drain(r.Timeout * time.Millisecond); errors.As(err, &timedOut) {
			err = nil
		}
		response["keys"] = timedOut.Keys
	case "suspend":
		boottime.SimulateSuspend(r.Duration * time.Millisecond)
	case "state":
		response["valid"] = lock.Remaining() > 0
	case "await_stop":
		<-lock.Context().Done()
	case "release":
		if r.Heir == "" {
			return lock.Release()
		}
		response["detail"], err = lock.HandOver(r.Heir)
	case "write":
		return lock.SetValue(ctx, r.Value, r.Stays)
	case "detach":
		response["ticket"], err = lock.Detach(time.Minute)
	case "verify":
		return a.Verify(ctx, r.Key, r.Token)
	case "revoke":
		return a.Revoke(ctx, r.Key, 0, "conformance")
	case "lose":
		return a.double.Lose(r.Key)
	default:
		return a.read(ctx, r, response)
	}
	return err
}

func (a *adapter) read(ctx context.Context, r *request, response object) error {
	names := []string{}
	switch r.Op {
	case "get":
		state, err := a.Get(ctx, r.Key)
		if err != nil {
			return err
		}
		for _, holder := range state.Holders {
			names = append(names, holder.Token.String())
		}
		response["tokens"], response["value"], response["waiters"] = names, state.Value, len(state.Waiters)
		response["detail"] = fmt.Sprintf("%+v", state)
		return nil
	case "list":
		locks, err := a.List(ctx, r.Prefix)
		for _, lock := range locks {
			names = append(names, lock.Key)
		}
		response["keys"], response["detail"] = names, fmt.Sprintf("%+v", locks)
		return err
	case "watch":
		watcher, err := a.Watch(ctx, r.Key, &cachalot.WatchOptions{Prefix: r.IsPrefix})
		a.objects.Store(r.ID, watcher)
		return err
	case "next":
		watcher, _ := a.objects.Load(r.Watch)
		event, err := watcher.(*cachalot.Watcher).Next(ctx)
		response["kind"], response["key"], response["owner"] = event.Kind, event.Key, event.Owner
		response["token"], response["detail"] = event.Token.String(), fmt.Sprintf("%+v", event)
		return err
	case "await_leader":
		leader, err := a.Election(r.Name).AwaitChange(ctx, nil)
		if err == nil {
			response["label"] = leader.Label
		}
		return err
	case "leader":
		leader, err := a.Election(r.Name).Leader(ctx)
		if leader == nil {
			leader = &cachalot.Leader{}
		}
		response["label"], response["value"] = leader.Label, leader.Value
		return err
	}
	return errors.New("unknown op " + r.Op)
}
