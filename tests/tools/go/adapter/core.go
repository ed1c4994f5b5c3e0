package main

import (
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"strconv"
	"strings"
	"time"

	"example.com/cachalot/internal/holder"
	"example.com/cachalot/internal/wire"
)

type event struct {
	wire.Response
	Event, Key, Text, Holding, Heir, Value, Secret string
	Agents, Link, Addresses                        int
	Local, Untrusted                               bool
	Call                                           any
	Renew                                          *bool
	Token                                          int64    `json:",string"`
	TTL                                            float64  `json:"ttl_ms"`
	Hold                                           float64  `json:"hold_ms"`
	Wait                                           *float64 `json:"wait_ms"`
}

type core struct {
	*holder.Holder
	links   []*holder.Link
	numbers map[*holder.Link]int
	results []object
	watches map[any]*holder.Call
	// By key: those that the application has asked for, and those that it has got.
	asked   map[string]*holder.Acquisition
	granted map[string]*holder.Lease
}

func milliseconds(instant time.Duration) float64 { return float64(instant) / 1e6 }

func duration(milliseconds float64) time.Duration { return time.Duration(milliseconds*1e6 + 0.5) }

func newCore(agents, number int) *core {
	config := holder.Config{Timeout: 10 * time.Second, Secret: strings.Repeat(fmt.Sprintf("%08d", number), 4)}
	for each := 0; each < agents; each++ {
		config.Agents = append(config.Agents, fmt.Sprint("agent", each))
	}
	return &core{Holder: holder.New(config), numbers: map[*holder.Link]int{}, watches: map[any]*holder.Call{},
		asked: map[string]*holder.Acquisition{}, granted: map[string]*holder.Lease{}}
}

func serveCore() {
	c, starts := newCore(0, 0), 0
	for decoder := json.NewDecoder(os.Stdin); ; {
		var input struct {
			Now    float64 `json:"now_ms"`
			Events []event
		}
		if err := decoder.Decode(&input); err != nil {
			if decoder.More() {
				panic(err)
			}
			return
		}
		output := object{}
		c.Timers.Now = duration(input.Now)
		for i := range input.Events {
			if e := &input.Events[i]; e.Event == "start" {
				starts++
				c = newCore(e.Agents, starts)
				c.Timers.Now, output["client"] = duration(input.Now), "Go"
			} else if e.Event == "measure" {
				output["entries"] = countEntries(reflect.ValueOf(c.Holder), map[any]bool{})
			} else {
				c.take(e)
			}
		}
		if c.describe(output); json.NewEncoder(os.Stdout).Encode(output) != nil {
			return
		}
	}
}

// answer returns a handler that reports the result. onSuccess may add to it, or be nil.
func (c *core) answer(e *event, onSuccess func(object)) holder.Handler {
	return func(reply *wire.Reply) {
		result := object{"call": e.Call, "outcome": "refused", "text": reply.Text}
		if reply.Outcome == "closed" || reply.Outcome == "not-held" {
			result["text"] = reply.Outcome // the package has errors for these
		}
		switch outcome := reply.Outcome; {
		case reply.IsOK():
			if result = (object{"call": e.Call, "outcome": "ok"}); onSuccess != nil {
				onSuccess(result)
			}
		case reply.IsUnknown():
			result["outcome"] = "unknown"
		case outcome == "held", outcome == "timed-out", outcome == "not-held":
			result["outcome"] = outcome
		}
		c.results = append(c.results, result)
	}
}

func (c *core) acquire(e *event, name wire.Name) {
	a := &holder.Acquisition{Claim: wire.Claim{Name: name}, OnLoss: func() {}, Wait: holder.Never,
		Terms: holder.Terms{TTL: duration(e.TTL), Renews: e.Renew == nil || *e.Renew, HoldAtLeast: duration(e.Hold)}}
	if e.Wait != nil {
		a.Wait = duration(*e.Wait)
	}
	if e.Holding != "" {
		a.Claim.Holding = []string{strconv.FormatInt(c.granted[e.Holding].Name.Token, 10)}
	}
	if e.Event == "adopt" {
		a.Wait, a.Claim.Holding = 0, []string{strconv.FormatInt(e.Token, 10)}
		a.Predecessor = &holder.Lease{Name: wire.NameOf(e.Key, e.Token), Who: wire.Who{Secret: e.Secret}, Terms: a.Terms, IsPortable: true}
	}
	a.OnDone = c.answer(e, func(object) { c.granted[e.Key] = a.Lease })
	c.asked[e.Key] = a
	c.Acquire(a)
}

func (c *core) take(e *event) {
	name, lease, onDone := wire.NameOf(e.Key, 0), c.granted[e.Key], c.answer(e, nil)
	body := wire.BodyOf(name, wire.Who{})
	switch e.Event {
	case "connected":
		if link := c.links[e.Link]; !link.IsClosed {
			c.Chooser.OnConnected(link, holder.Peer{IsLocal: e.Local, Addresses: e.Addresses})
		}
	case "closed":
		c.Chooser.OnDisconnected(c.links[e.Link], e.Text, map[bool]string{true: "untrusted"}[e.Untrusted])
	case "reply":
		if e.Body.Status = e.Status; e.Body.Details == nil {
			e.Body.Details = new(wire.Details)
		}
		c.Chooser.OnReply(c.links[e.Link], e.ID, e.Body)
	case "acquire", "adopt":
		c.acquire(e, name)
	case "release":
		if delete(c.granted, e.Key); lease == nil {
			c.asked[e.Key].Abandon()
		} else {
			// As HeldLock does, which reads the clock.
			if lease.ValidUntil() <= c.Timers.Now {
				c.Leases.Stop(lease, holder.Expired, "")
				lease.IsGone = true
			}
			c.Release(lease, e.Heir, onDone)
		}
	case "renew":
		c.Begin(c.Renew(lease, duration(e.TTL), onDone))
	case "write":
		if lease.Loss == 0 {
			c.Begin(c.Write(lease, e.Key, e.Value, false, onDone))
		} else {
			onDone(wire.Failure(0, "not-held", ""))
		}
	case "detach":
		if delete(c.granted, e.Key); lease.Loss == 0 {
			c.Detach(lease, duration(e.TTL), c.answer(e, func(result object) { result["secret"] = lease.Who.Secret }))
		} else {
			c.Release(lease, "", nil)
			onDone(wire.Failure(0, "not-held", ""))
		}
	case "get":
		c.Begin(c.Query("lock", body, false, onDone))
	case "ready":
		c.Begin(c.Query("hello", wire.Body{}, false, onDone))
	case "revoke":
		c.Begin(c.Query("revoke", body, false, onDone))
	case "watch":
		body.Wait = "10s"
		c.watches[e.Call] = c.Query("events", body, true, onDone)
		c.Begin(c.watches[e.Call])
	case "unwatch":
		c.Calls.GiveUp(c.watches[e.Call])
	case "close":
		c.Close()
	default:
		panic("unknown event " + e.Event)
	}
}

func (c *core) describe(output object) {
	output["wake_ms"] = nil
	if wake := c.Flush(); wake < holder.Never {
		output["wake_ms"] = milliseconds(wake)
	}
	output["idle"], output["stuck"] = c.IsIdle(), len(c.Calls.StuckWaits())
	links, sends, locks := []object{}, []object{}, object{}
	for _, link := range c.Chooser.Links {
		if _, isKnown := c.numbers[link]; !isKnown {
			c.numbers[link], c.links = len(c.links), append(c.links, link)
		}
		links = append(links, object{"link": c.numbers[link], "agent": link.Agent})
		for _, r := range link.Outbox {
			sends = append(sends, object{"link": c.numbers[link], "id": r.ID, "route": r.Route, "body": r.Body})
		}
		link.Outbox = nil
	}
	for key, lease := range c.granted {
		locks[key] = object{"token": strconv.FormatInt(lease.Name.Token, 10),
			"valid_until_ms": milliseconds(lease.ValidUntil()), "stop": lease.Loss != 0}
	}
	output["links"], output["sends"], output["locks"] = links, sends, locks
	output["results"], c.results = append([]object{}, c.results...), nil
}

// countEntries counts the entries of all maps and slices that the value refers to.
func countEntries(value reflect.Value, seen map[any]bool) (count int) {
	switch value.Kind() {
	case reflect.Pointer:
		// A struct has the address of its first field.
		if place := [2]any{value.Type(), value.Pointer()}; !value.IsNil() && !seen[place] {
			seen[place] = true
			return countEntries(value.Elem(), seen)
		}
	case reflect.Struct:
		for i := 0; i < value.NumField(); i++ {
			count += countEntries(value.Field(i), seen)
		}
	case reflect.Slice, reflect.Array:
		for i := 0; i < value.Len(); i++ {
			count += 1 + countEntries(value.Index(i), seen)
		}
	case reflect.Map:
		for each := value.MapRange(); each.Next(); {
			count += 1 + countEntries(each.Key(), seen) + countEntries(each.Value(), seen)
		}
	}
	return count
}
