package main

import (
	"encoding/json"
	"os"
	"strings"
	"time"

	"example.com/cachalot/internal/holder"
	"example.com/cachalot/internal/wire"
)

type event struct {
	wire.Response
	Event, Key string
	Link       int
	Now        float64       `json:"now_ms"`
	TTL        time.Duration `json:"ttl_ms"`
	Wait       time.Duration `json:"wait_ms"`
}

type core struct {
	*holder.Holder
	links   []*holder.Link
	numbers map[*holder.Link]int
	// By key: those that the application has not given up, and those that it has got.
	asked, granted map[string]*holder.Acquisition
}

func serveCore() {
	config := holder.Config{Agents: []string{"first", "second"}, Timeout: 10 * time.Second,
		Secret: strings.Repeat("s", 32)}
	c := core{Holder: holder.New(config), numbers: map[*holder.Link]int{},
		asked: map[string]*holder.Acquisition{}, granted: map[string]*holder.Acquisition{}}
	for input := json.NewDecoder(os.Stdin); ; {
		var e event
		if input.Decode(&e) != nil {
			return
		}
		c.Timers.Now = time.Duration(e.Now*1e6) + 1
		c.take(&e)
		if json.NewEncoder(os.Stdout).Encode(c.describe(c.Flush())) != nil {
			return
		}
	}
}

func (c *core) take(e *event) {
	switch e.Event {
	case "acquire":
		a := &holder.Acquisition{Claim: wire.Claim{Name: wire.NameOf(e.Key, 0)}, OnLoss: func() {},
			Terms: holder.Terms{TTL: e.TTL * time.Millisecond, Renews: true}, Wait: e.Wait * time.Millisecond}
		a.OnDone = func(reply *wire.Reply) {
			if reply.IsOK() {
				c.granted[e.Key] = a
			}
		}
		c.asked[e.Key] = a
		c.Acquire(a)
	case "release":
		delete(c.granted, e.Key)
		c.asked[e.Key].Abandon()
	case "connected":
		c.Chooser.OnConnected(c.links[e.Link], holder.Peer{Addresses: 1})
	case "closed":
		c.Chooser.OnDisconnected(c.links[e.Link], "closed", "")
	case "reply":
		e.Body.Status = e.Status
		c.Chooser.OnReply(c.links[e.Link], e.ID, e.Body)
	}
}

func milliseconds(instant time.Duration) float64 { return float64(instant) / 1e6 }

func (c *core) describe(wake time.Duration) object {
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
	for key, a := range c.granted {
		locks[key] = object{"valid_until_ms": milliseconds(a.Lease.ValidUntil()), "stop": a.Lease.Loss != 0}
	}
	output := object{"wake_ms": nil, "links": links, "sends": sends, "locks": locks}
	if wake < holder.Never {
		output["wake_ms"] = milliseconds(wake)
	}
	return output
}
