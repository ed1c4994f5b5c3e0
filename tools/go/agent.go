package cachalot

import (
	"context"
	"net"
	"os"
	"reflect"
	"regexp"
	"sort"
	"strings"
	"sync"
	"time"

	"example.com/cachalot/internal/holder"
)

// For each step of a connection. The holder gives an attempt up sooner if it
// needs the room.
const stepTimeout = 30 * time.Second

// agent is one entry of a coordinator's list.
type agent struct {
	name        string
	trustedUser func() uint32
	lifeline    *lifeline
	host, port  string // empty if it is local
	credentials *credentialFiles

	mutex       sync.Mutex
	sockets     []string // the paths to try, if it is local
	addresses   []string
	atDial      []string // the addresses at the last dial
	turn        int
	isLookingUp bool
}

// lifeline is a pipe. A local agent gets its read end, and frees the client's
// locks when the write end is closed.
type lifeline struct {
	once        sync.Once
	read, write *os.File
}

func (l *lifeline) close() {
	l.once.Do(func() {})
	l.read.Close()
	l.write.Close()
}

// openLifeline returns nil for an agent on another machine. Without a pipe, the
// locks of a dead process last until their promises end.
func (a *agent) openLifeline() *os.File {
	if !a.isLocal() {
		return nil
	}
	l := a.lifeline
	l.once.Do(func() { l.read, l.write, _ = os.Pipe() })
	return l.read
}

var (
	anyURL   = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9+.-]*://`)
	httpsURL = regexp.MustCompile(`^(?i:https)://((?:\[[^\]/\\]+\]|[^\[\]:/\\@?#]*):[0-9]+)/?$`)
)

// parseAgents reads a comma-separated list of socket paths and [https://]HOST:PORT.
func parseAgents(list string) ([]*agent, *Error) {
	var agents []*agent
	for _, name := range strings.Split(list, ",") {
		if name = strings.TrimSpace(name); anyURL.MatchString(name) {
			url := httpsURL.FindStringSubmatch(name)
			if url == nil {
				return nil, failure(ErrInvalid, "the URL %q names no agent: give HOST:PORT or the path of a socket", name)
			}
			name = url[1]
		}
		switch {
		case name == "":
		case strings.ContainsAny(name, `/\`) || !strings.Contains(name, ":"):
			agents = append(agents, &agent{name: name, sockets: []string{name}})
		default:
			host, port, err := net.SplitHostPort(name)
			if err != nil || port == "" {
				return nil, failure(ErrInvalid, "the agent %q is neither a socket path nor HOST:PORT", name)
			}
			if host == "" {
				host = "localhost"
			}
			agents = append(agents, &agent{name: name, host: host, port: port})
		}
	}
	if len(agents) == 0 {
		return nil, failure(ErrInvalid, "%q names no agent", list)
	}
	return agents, nil
}

func (a *agent) isLocal() bool { return a.host == "" }

// connect returns a connection that is closed when ctx ends, to the agent's
// next address. It also returns the remote address that it has dialed.
// An *Error says that a retry there will not help.
func (a *agent) connect(ctx context.Context) (*connection, string, error) {
	dialing, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	if a.isLocal() {
		a.mutex.Lock()
		paths := a.sockets
		a.mutex.Unlock()
		// Decided once and first, so that a directory that appears later can only cause a refusal.
		socket, path, err := dialLocal(dialing, paths, a.trustedUser())
		if err != nil {
			return nil, "", err
		}
		a.mutex.Lock()
		defer a.mutex.Unlock()
		a.sockets = []string{path} // the agents at the other paths may belong to other clusters
		return newConnection(ctx, socket, 1), "", nil
	}
	loaded, err := a.credentials.load()
	if err != nil {
		return nil, "", err
	}
	address, count, err := a.nextAddress(dialing)
	if err != nil {
		return nil, "", err
	}
	socket, err := loaded.dial(dialing, address, a.host)
	if err != nil {
		return nil, address, err
	}
	return newConnection(ctx, socket, count), address, nil
}

// nextAddress uses known addresses at once, so that a slow name server costs no lock.
func (a *agent) nextAddress(ctx context.Context) (address string, count int, err error) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	if a.addresses == nil {
		a.mutex.Unlock()
		err = a.lookUp(ctx)
		a.mutex.Lock()
	} else {
		a.refresh()
	}
	if err != nil {
		return "", 0, err
	}
	a.turn++
	a.atDial = a.addresses
	return net.JoinHostPort(a.addresses[(a.turn-1)%len(a.addresses)], a.port), len(a.addresses), nil
}

// prepare looks the agent's name up in the background, if it has one.
func (a *agent) prepare() {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.refresh()
}

// recount starts a lookup, and counts the addresses that are known or were at the last dial.
func (a *agent) recount() int {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.refresh()
	all := map[string]bool{}
	for _, addresses := range [][]string{a.addresses, a.atDial} {
		for _, each := range addresses {
			all[each] = true
		}
	}
	return len(all)
}

func (a *agent) targetOf(address string) (target holder.Target) {
	if address == "" {
		return target
	}
	a.mutex.Lock()
	defer a.mutex.Unlock()
	target.Address, _, _ = net.SplitHostPort(address)
	for _, each := range a.addresses {
		if strings.Contains(each, ":") == strings.Contains(target.Address, ":") {
			target.Family = append(target.Family, each)
		}
	}
	return target
}

// refresh needs the mutex.
func (a *agent) refresh() {
	if !a.isLocal() && !a.isLookingUp {
		a.isLookingUp = true
		go func() { _ = a.lookUp(context.Background()) }() // after a failure the known ones remain
	}
}

func (a *agent) lookUp(ctx context.Context) error {
	found, err := net.DefaultResolver.LookupHost(ctx, a.host)
	if err == nil && len(found) == 0 { // as in Go 1.19, if nsswitch.conf has only "files"
		err = &net.DNSError{Err: "no such host", Name: a.host, IsNotFound: true}
	}
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.isLookingUp = false
	// A name server may change their order each time.
	if err == nil && !reflect.DeepEqual(sorted(found), sorted(a.addresses)) {
		a.addresses = found
	}
	return err
}

func sorted(texts []string) []string {
	texts = append([]string(nil), texts...)
	sort.Strings(texts)
	return texts
}
