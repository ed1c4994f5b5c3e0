package tests

// Rules that need answers which a real agent does not give on demand.

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"example.com/cachalot"
)

// exchange is a request that a scripted agent has received.
type exchange struct {
	path    string
	body    map[string]any
	closed  <-chan struct{} // by the client, while the request is unanswered
	respond func(status int, body string)
}

func (e exchange) promise(valid time.Duration) {
	e.respond(200, fmt.Sprintf(`{"outcome":"ok","token":"9007199254740993","valid_ms":%d,"portable":true}`, valid.Milliseconds()))
}

func (e exchange) refuse(status int, outcome, effect string) {
	e.respond(status, fmt.Sprintf(`{"outcome":%q,"effect":%q}`, outcome, effect))
}

type scriptedAgent struct {
	socket   string
	requests chan exchange
}

func startScripted(t *testing.T) *scriptedAgent {
	a := &scriptedAgent{filepath.Join(shortFolder(t), "sock"), make(chan exchange, 100)}
	listener, err := net.Listen("unix", a.socket)
	must(t, err)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		responses := make(chan func(), 1)
		e := exchange{path: r.URL.Path, closed: r.Context().Done(), respond: func(status int, body string) {
			responses <- func() { w.WriteHeader(status); fmt.Fprint(w, body) }
		}}
		_ = json.NewDecoder(r.Body).Decode(&e.body) // a GET has none
		a.requests <- e
		select {
		case write := <-responses:
			write()
		case <-e.closed:
		}
	})}
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
	return a
}

func (a *scriptedAgent) next(t *testing.T, path string) exchange {
	t.Helper()
	e := receive(t, a.requests)
	expect(t, e.path, "/v1/"+path)
	return e
}

func scriptedClient(t *testing.T, sockets ...string) *cachalot.Coordinator {
	return coordinator(t, &cachalot.Config{Timeout: 2 * time.Second}, sockets...)
}

func TestValidityCountsFromBeforeTheRequest(t *testing.T) {
	t.Parallel()
	a := startScripted(t)
	results := acquireLater(bounded(t), scriptedClient(t, a.socket), "job", time.Hour)
	request := a.next(t, "acquire")
	time.Sleep(500 * time.Millisecond)
	request.promise(time.Minute)
	lock := granted(t, results)
	expect(t, lock.Token(), 1<<53+1)
	expect(t, lock.Remaining() <= time.Minute-560*time.Millisecond, true)

	a.next(t, "check").refuse(409, "not-held", "refused")
	receive(t, lock.Context().Done())
	expect(t, lock.Remaining(), 0)
	expectError(t, lock.Release(), cachalot.ErrNotHeld, cachalot.ErrRefused)
	expect(t, a.next(t, "release").body["lost"] == true, true)
}

func TestAStaleGrantIsConfirmedBeforeItIsReturned(t *testing.T) {
	t.Parallel()
	a := startScripted(t)
	results := acquireLater(bounded(t), scriptedClient(t, a.socket), "job", time.Hour)
	first := a.next(t, "acquire")
	first.promise(0)
	check := a.next(t, "check")
	expect(t, len(results), 0)
	check.refuse(409, "not-held", "refused")
	for {
		if e := receive(t, a.requests); e.path == "/v1/acquire" {
			expect(t, e.body["idempotency_key"] != first.body["idempotency_key"], true)
			e.promise(time.Minute)
			break
		}
	}
	granted(t, results)
}

func TestRetriesRepeatTheIdempotencyKey(t *testing.T) {
	t.Parallel()
	a, b := startScripted(t), startScripted(t)
	results := acquireLater(bounded(t), coordinator(t, nil, a.socket, b.socket), "job", time.Hour)
	keys := map[any]bool{}
	attempt := func(at *scriptedAgent) exchange {
		e := at.next(t, "acquire")
		keys[e.body["idempotency_key"]] = true
		return e
	}
	attempt(a).refuse(504, "unknown", "unknown")
	attempt(b).refuse(429, "busy", "refused")
	attempt(a).respond(200, "not JSON")
	attempt(b).refuse(409, "refused", "refused")
	expectError(t, receive(t, results).err, cachalot.ErrUnknown)
	expect(t, len(keys), 1)
}

func TestAnUnansweredConnectionStaysOpenUntilTheRelease(t *testing.T) {
	t.Parallel()
	a, b := startScripted(t), startScripted(t)
	results := acquireLater(bounded(t), scriptedClient(t, a.socket, b.socket), "job", time.Hour)
	a.next(t, "acquire").promise(time.Minute)
	lock := granted(t, results)
	parked := a.next(t, "check")
	b.next(t, "renew").refuse(503, "unavailable", "refused")
	move := b.next(t, "renew") // after another wait for a
	expect(t, move.body["release_on_disconnect"] == true, true)
	move.promise(time.Minute)

	go lock.Release()
	release := b.next(t, "release")
	expect(t, lock.Remaining(), 0)
	expect(t, len(a.requests), 0)
	select {
	case <-parked.closed:
		t.Fatal("the connection was closed while the lock depended on it")
	default:
	}
	release.respond(200, `{"outcome":"ok"}`)
	receive(t, parked.closed)
	must(t, lock.Release())
}
