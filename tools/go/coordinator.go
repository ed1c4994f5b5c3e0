// Package cachalot takes distributed locks through Cachalot agents.
//
// Acquire returns a lock with a fencing token and a context that ends before
// the lease does. Lock, Renew and Release manage locks by key instead.
// Election.Lead runs a leader's work, and Drain shuts a service down.
//
// A lock survives the restart or failure of its agent if the package reaches
// that agent or another of its list within the lease. On other systems than
// Linux, agents are reached over TLS.
package cachalot

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"example.com/cachalot/internal/holder"
	"example.com/cachalot/internal/wire"
)

const (
	defaultTimeout = 10 * time.Second
	// For how long Close waits for the program to release its locks.
	closePatience = 2 * time.Second
)

// Config has the settings of a Coordinator. Every field is optional.
type Config struct {
	// Owner labels this client's locks in lists. The default is HOST:PID.
	Owner string
	// Timeout limits a call, including its retries but not its wait for a
	// lock. The default is 10 seconds.
	Timeout time.Duration
	// AgentUser is a user, besides root and this process's, whose local agent
	// is trusted. The default is $CACHALOT_AGENT_USER, or else the owner of
	// /run/cachalot if only root can have made that directory.
	AgentUser string
	// PEM files for agents at HOST:PORT. The defaults are $CACHALOT_CLIENT_CERT,
	// _KEY, _CA and _CRL. They are read again for each connection.
	//
	// CertFile may be a folder. Its client.pem is then the certificate, and its
	// client.key, ca.pem and, if it exists, crl.pem serve for those not set.
	CertFile, KeyFile, CAFile, CRLFile string
	// Logf reports each lost lock, the locks for which Close waits, and, once,
	// each outage through which a call has waited for Timeout. It is called from
	// other goroutines. The default is log.Printf.
	Logf func(format string, arguments ...any)
}

// Coordinator is a client of a cluster. It is safe for concurrent use, and keeps
// any number of locks on one connection.
type Coordinator struct {
	config  Config
	invalid *Error // why the configuration cannot be used
	driver  *driver

	// Under the driver's mutex.
	held      map[Token]*HeldLock // until they are released, or their validity ends
	byKey     keyUses
	releasing map[*HeldLock]bool // until their release or detachment is answered
	leading   map[*HeldLock]bool // those of Lead, until it has resigned
	// The open acquires, each with the lock from whose context its own derives, or nil.
	acquiring map[*holder.Acquisition]*HeldLock
	// The earliest timeout of a Drain, at which it closes the coordinator.
	drainDeadline time.Duration

	// Closed under the driver's mutex.
	shuttingDown chan struct{} // at the first Drain or Close
	drainEnded   chan struct{} // when a drain finds nothing held, or times out
}

// NewCoordinator returns a client of agent that fails over to others, in order.
// Each is a socket path, a [https://]HOST:PORT for TLS, or a comma-separated
// list of them. If none is given, it uses $CACHALOT_AGENT, or else the agent of
// this machine. config may be nil. Connect reports mistakes in the arguments.
func NewCoordinator(agent string, others []string, config *Config) *Coordinator {
	c := newCoordinator(config)
	list := agent + strings.Join(append([]string{""}, others...), ",")
	if list == "" {
		list = os.Getenv("CACHALOT_AGENT")
	}
	c.invalid = c.use(list)
	if c.driver == nil {
		c.driver = newDriver([]string{list}, &c.config)
	}
	return c
}

func newCoordinator(config *Config) *Coordinator {
	c := &Coordinator{held: map[Token]*HeldLock{}, byKey: keyUses{uses: map[string]keyUse{}}}
	c.releasing, c.leading = map[*HeldLock]bool{}, map[*HeldLock]bool{}
	c.acquiring = map[*holder.Acquisition]*HeldLock{}
	c.shuttingDown, c.drainEnded = make(chan struct{}), make(chan struct{})
	if config != nil {
		c.config = *config
	}
	c.config.fillDefaults()
	return c
}

// use sets up the driver for a list of agents.
func (c *Coordinator) use(list string) *Error {
	user, err := findUser(c.config.AgentUser)
	var agents []*agent
	if err == nil && list == "" {
		paths := defaultSockets()
		agents = []*agent{{name: strings.Join(paths, " or "), sockets: paths}}
	} else if err == nil {
		agents, err = parseAgents(list)
	}
	if err != nil {
		return err
	}
	credentials, life := &credentialFiles{config: c.config}, &lifeline{}
	var names []string
	for _, a := range agents {
		a.trustedUser, a.credentials, a.lifeline = user, credentials, life
		names = append(names, a.name)
	}
	d := newDriver(names, &c.config)
	d.holder.Chooser.Recount = func(agent int) int { return agents[agent].recount() }
	unprepared := agents[1:]
	d.open = func(ctx context.Context, link *holder.Link) {
		for _, a := range unprepared {
			a.prepare()
		}
		unprepared = nil
		go d.serve(ctx, link, agents[link.Agent])
	}
	d.onStop = life.close
	c.driver = d
	return nil
}

// loseAll needs the driver's mutex.
func (c *Coordinator) loseAll() {
	for _, lock := range c.held {
		if lock.reason == nil {
			lock.reason = fmt.Errorf("%w: %s", ErrNotHeld, panicDetail)
			lock.logLoss(panicDetail)
		}
		lock.cancel(lock.reason)
	}
}

func (c *Config) fillDefaults() {
	for variable, field := range map[string]*string{
		"CACHALOT_AGENT_USER":  &c.AgentUser,
		"CACHALOT_CLIENT_CERT": &c.CertFile,
		"CACHALOT_CLIENT_KEY":  &c.KeyFile,
		"CACHALOT_CLIENT_CA":   &c.CAFile,
		"CACHALOT_CLIENT_CRL":  &c.CRLFile,
	} {
		if *field == "" {
			*field = os.Getenv(variable)
		}
	}
	if c.Timeout <= 0 {
		c.Timeout = defaultTimeout
	}
	c.Timeout = holder.Min(c.Timeout, holder.Never/2) // 36 years, so that no deadline overflows
	if c.Logf == nil {
		c.Logf = log.Printf
	}
	if c.Owner == "" {
		host, _ := os.Hostname()
		c.Owner = fmt.Sprintf("%.56s:%d", host, os.Getpid()) // an owner has up to 64 bytes
	}
}

// Connect waits until an agent is ready to grant locks. It is optional: every
// call connects when it needs to.
func (c *Coordinator) Connect() error {
	return c.awaitReady(context.Background()).of("connect", "")
}

// GetLocks maps each held key in the cluster to its owner, or to its agent if it
// has no owner. For a key with several holders it names the first.
func (c *Coordinator) GetLocks() (map[string]string, error) {
	locks, err := c.List(context.Background(), "")
	if err != nil {
		return nil, err
	}
	owners := make(map[string]string, len(locks))
	for i := len(locks) - 1; i >= 0; i-- {
		if owners[locks[i].Key] = locks[i].Owner; locks[i].Owner == "" {
			owners[locks[i].Key] = locks[i].Agent
		}
	}
	return owners, nil
}

// locksInUse returns the locks that are valid and not released. It needs the driver's mutex.
func (c *Coordinator) locksInUse() (locks []*HeldLock) {
	for _, lock := range c.held {
		if lock.observeAt(c.driver.holder.Timers.Now) > 0 {
			locks = append(locks, lock)
		}
	}
	return locks
}

// keysOf returns the first keys of locks, sorted and without repetitions.
func keysOf(locks []*HeldLock) (keys []string) {
	isListed := map[string]bool{}
	for _, lock := range locks {
		if !isListed[lock.key] {
			isListed[lock.key], keys = true, append(keys, lock.key)
		}
	}
	return sorted(keys)
}

// Close ends all waits and the contexts of all locks, and then closes the connections.
//
// It frees no lock, because work may be under way. A lock passes on at its Release, or
// at the end of its validity. Close waits for that for two seconds at most. If the
// process exits first, the agent frees the lock: at once over a socket, and within a
// minute over TLS. An agent that stops in that minute leaves the lock to its lease, so
// over TLS Close fails with ErrUnknown if the lease outlasts the validity.
//
// The lock of Lead stays renewed until its work returns. A service should shut down
// with Drain.
func (c *Coordinator) Close() error {
	d := c.driver
	defer d.log.flush()
	d.do(func() {
		closeOnce(c.shuttingDown)
		d.holder.Close()
		if inUse := c.locksInUse(); len(inUse) > 0 {
			d.log.printf("cachalot: Close is waiting for the release of %s", quoteKeys(keysOf(inUse)))
		}
	})
	if !d.awaitStop(holder.Min(closePatience, c.config.Timeout)) && !d.keepsLocks() {
		d.awaitStop(c.config.Timeout - closePatience)
	}
	if d.hasFailed() {
		return afterPanic(false).of("close", "")
	}
	d.mutex.Lock()
	defer d.mutex.Unlock()
	left, unbound := d.holder.Leases.CountLeftBehind()
	if left == 0 {
		return nil
	}
	fate := "the agent frees them within a minute, unless it stops first"
	if unbound > 0 {
		fate = "they may stay held for their whole leases"
	}
	text := fmt.Sprintf("locks in use are still held (%d); if the process exits now, %s. Release each lock before Close", left, fate)
	return toError(wire.Unknown(text)).of("close", "")
}
