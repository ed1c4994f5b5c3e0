package tests

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"example.com/cachalot/internal/holder"
	"example.com/cachalot/internal/wire"
)

func TestALockIsStillRenewedAfterANoticeThatArrivesWithARenewal(t *testing.T) {
	h := holder.New(holder.Config{Agents: []string{"agent"}, Timeout: time.Minute, Secret: strings.Repeat("s", 32)})
	h.Acquire(&holder.Acquisition{
		Claim: wire.Claim{Name: wire.NameOf("job", 0)}, Terms: holder.Terms{TTL: 8 * time.Second, Renews: true},
		OnDone: func(*wire.Reply) {}, OnLoss: func() {},
	})
	h.Flush()
	link, open := h.Chooser.Links[0], map[string]int64{}
	flushAt := func(now time.Duration) {
		h.Timers.Now = now
		h.Flush()
		for _, request := range link.Outbox {
			open[request.Route] = request.ID
		}
		link.Outbox = nil
	}
	answer := func(route, body string) {
		t.Helper()
		if open[route] == 0 {
			t.Fatalf("no request for %s is open at %v", route, h.Timers.Now)
		}
		reply := wire.NewReply(200)
		must(t, json.Unmarshal([]byte(body), reply))
		h.Chooser.OnReply(link, open[route], reply)
		delete(open, route)
	}
	const renewed = `{"locks": [{"outcome": "ok", "valid_ms": 8000}]}`
	h.Chooser.OnConnected(link, holder.Peer{Addresses: 1})
	flushAt(0)
	answer("hello", `{"ready": true, "id": "1", "cluster": "1"}`)
	flushAt(0)
	answer("acquire", `{"outcome": "ok", "token": "7", "valid_ms": 8000, "portable": true}`)
	flushAt(2 * time.Second)
	answer("notices", `{"notices": [{"outcome": "unavailable", "token": "7"}]}`)
	answer("renew-many", renewed)
	flushAt(2 * time.Second)
	flushAt(4 * time.Second)
	answer("renew-many", renewed)
}
