// Package cachalot takes distributed locks through Cachalot agents.
//
// Acquire returns a lock with a fencing token and a context that ends before
// the lease does. Lock, Renew and Release manage locks by key instead.
//
// A lock survives the restart or failure of its agent if the package reaches
// that agent or another of its list within the lease. The package needs Linux.
package cachalot

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.com/cachalot/internal/boottime"
)

const (
	defaultTimeout = 10 * time.Second
	// How soon the contexts of expired locks end after a suspend.
	suspendPoll = 20 * time.Millisecond
)

// Config has the settings of a Coordinator. Every field is optional.
type Config struct {
	// Owner labels this client's locks in lists. The default is HOST:PID.
	Owner string
	// Timeout limits a call, including its retries but not its wait for a
	// lock. The default is 10 seconds.
	Timeout time.Duration
	// AgentUser is a user, besides root and this process's, whose local agent
	// is trusted. The default is $CACHALOT_AGENT_USER.
	AgentUser string
	// PEM files for agents at HOST:PORT. The defaults are $CACHALOT_CLIENT_CERT,
	// _KEY, _CA and _CRL. They are read again for each connection.
	CertFile, KeyFile, CAFile, CRLFile string
}

// LockInfo describes one holder of a lock.
type LockInfo struct {
	Key       string
	Token     Token
	Owner     string
	Agent     string        // the member through which the lock is held
	Remaining time.Duration // of the lease, when the agent answered
}

// Coordinator is a client of a cluster. It is safe for concurrent use.
type Coordinator struct {
	config    Config
	agents    []*agent
	agentUser uint32
	invalid   *Error       // why the configuration cannot be used
	preferred atomic.Int32 // the agent that answered last
	closing   chan struct{}
	busy      sync.WaitGroup // calls, and locks that are not yet released

	mutex    sync.Mutex
	held     map[*HeldLock]struct{}
	byKey    map[string]*HeldLock // those that Lock took
	watching bool                 // watchSuspends is running
}

// NewCoordinator returns a client of agent that fails over to others, in order.
// Each is a socket path, a HOST:PORT for TLS, or a comma-separated list of
// them. If none is given, it uses $CACHALOT_AGENT, or else the agent of this
// machine. config may be nil. Connect reports mistakes in the arguments.
func NewCoordinator(agent string, others []string, config *Config) *Coordinator {
	c := &Coordinator{
		closing: make(chan struct{}),
		held:    map[*HeldLock]struct{}{},
		byKey:   map[string]*HeldLock{},
	}
	if config != nil {
		c.config = *config
	}
	c.config.fillDefaults()
	list := agent + strings.Join(append([]string{""}, others...), ",")
	if list == "" {
		list = os.Getenv("CACHALOT_AGENT")
	}
	if list == "" {
		c.agents = append(c.agents, newAgent(defaultSockets(), ""))
	} else if c.agents, c.invalid = parseAgents(list); c.invalid == nil && len(c.agents) == 0 {
		c.invalid = failure(ErrInvalid, "%q names no agent", list)
	}
	if c.invalid == nil {
		c.agentUser, c.invalid = findUser(c.config.AgentUser)
	}
	return c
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
	if c.Owner == "" {
		host, _ := os.Hostname()
		c.Owner = fmt.Sprintf("%.56s:%d", host, os.Getpid()) // an owner has up to 64 bytes
	}
}

// Connect waits until an agent is ready to grant locks. It is optional: every
// call connects when it needs to.
func (c *Coordinator) Connect() error {
	return c.read(context.Background(), pathStatus, func(status *reply) *Error {
		if !status.isReady {
			return failure(ErrUnavailable, "the agent is not ready; see `cachalot status`")
		}
		return nil
	}).of("connect", "")
}

// Lock takes key for duration, or fails at once with ErrHeld. The lock is not
// renewed automatically. Held returns its token and context.
func (c *Coordinator) Lock(key string, duration time.Duration) error {
	lock, err := c.Acquire(context.Background(), key, duration, &Options{Wait: NoWait, NoRenew: true})
	if err != nil {
		return err
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if _, isHeld := c.held[lock]; isHeld {
		c.byKey[key] = lock
	}
	return nil
}

// Held returns the lock that Lock took for key, or nil if it is no longer held.
func (c *Coordinator) Held(key string) *HeldLock {
	if lock := c.find(key); lock != nil && lock.Err() == nil {
		return lock
	}
	return nil
}

func (c *Coordinator) find(key string) *HeldLock {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.byKey[key]
}

// Renew extends a lock that Lock took to duration from now.
func (c *Coordinator) Renew(key string, duration time.Duration) error {
	if lock := c.find(key); lock != nil {
		return lock.Renew(context.Background(), duration)
	}
	return (&Error{Reason: ErrNotHeld}).of("renew", key)
}

// Release releases a lock that Lock took.
func (c *Coordinator) Release(key string) error {
	if lock := c.find(key); lock != nil {
		return lock.Release()
	}
	return (&Error{Reason: ErrNotHeld}).of("release", key)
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

// List returns the holders of all keys that begin with prefix, ordered by key.
// A long list is read in pages, and is then not a snapshot.
func (c *Coordinator) List(ctx context.Context, prefix string) ([]LockInfo, error) {
	var locks []LockInfo
	query := url.Values{"prefix": {prefix}}
	for more := true; more; {
		err := c.read(ctx, pathLocks+"?"+strings.ReplaceAll(query.Encode(), "+", "%20"), func(page *reply) *Error {
			more = page.More && len(page.Locks) > 0
			for i := range page.Locks {
				lock := page.Locks[i].info()
				query.Set("after", lock.Key)
				query.Del("after_token")
				if lock.Token != 0 { // otherwise the key has only a value or waiters
					query.Set("after_token", lock.Token.String())
					locks = append(locks, lock)
				}
			}
			return nil
		})
		if err != nil {
			return nil, err.of("list", prefix)
		}
	}
	return locks, nil
}

// Close ends all waits, releases all locks, and closes the connections. It
// returns the first error of those releases.
func (c *Coordinator) Close() error {
	c.mutex.Lock()
	if !c.isClosed() {
		close(c.closing)
	}
	c.mutex.Unlock()
	var releasing []*HeldLock
	for _, lock := range c.locks() {
		if lock.beginRelease() {
			releasing = append(releasing, lock)
		}
	}
	c.busy.Wait()
	for _, a := range c.agents {
		a.close()
	}
	for _, lock := range releasing {
		if lock.result != nil {
			return lock.result.of("release", lock.key)
		}
	}
	return nil
}

func (c *Coordinator) isClosed() bool {
	select {
	case <-c.closing:
		return true
	default:
		return false
	}
}

// run runs a call with a context that also ends after timeout, and at Close.
func (c *Coordinator) run(parent context.Context, timeout time.Duration, call func(context.Context) *Error) *Error {
	if c.invalid != nil {
		return c.invalid
	}
	c.mutex.Lock()
	if c.isClosed() {
		c.mutex.Unlock()
		return &Error{Reason: ErrClosed}
	}
	c.busy.Add(1)
	c.mutex.Unlock()
	defer c.busy.Done()

	ctx, cancel := context.WithTimeout(parent, timeout)
	defer cancel()
	go cancelAt(ctx, cancel, c.closing)
	err := call(ctx)
	if err != nil && err.isTransient() {
		if parent.Err() != nil {
			err.Reason = parent.Err()
		} else if c.isClosed() {
			err.Reason = ErrClosed
		}
	}
	return err
}

func cancelAt(ctx context.Context, cancel context.CancelFunc, event <-chan struct{}) {
	select {
	case <-event:
		cancel()
	case <-ctx.Done():
	}
}

// read repeats a GET until use accepts the reply.
func (c *Coordinator) read(ctx context.Context, path string, use func(*reply) *Error) *Error {
	return c.run(ctx, c.config.Timeout, func(ctx context.Context) *Error {
		link := c.newLink()
		defer link.close(true)
		return link.retry(ctx, func() *Error {
			r, err := link.call(ctx, link.patience, path, nil)
			if err != nil {
				err.Unknown = false // a read has no effect
				return err
			}
			return use(r)
		})
	})
}

// register returns false if the coordinator is closed.
func (c *Coordinator) register(lock *HeldLock) bool {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.isClosed() {
		return false
	}
	c.held[lock] = struct{}{}
	if !c.watching {
		c.watching = true
		go c.watchSuspends()
	}
	return true
}

func (c *Coordinator) forget(lock *HeldLock) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	delete(c.held, lock)
	if c.byKey[lock.key] == lock {
		delete(c.byKey, lock.key)
	}
}

func (c *Coordinator) locks() []*HeldLock {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	locks := make([]*HeldLock, 0, len(c.held))
	for lock := range c.held {
		locks = append(locks, lock)
	}
	return locks
}

// watchSuspends resets the timers of all locks after a suspend, during which
// Go's timers stand still. It runs while there are locks.
func (c *Coordinator) watchSuspends() {
	start := time.Now()
	var known time.Duration // the first round resets all timers
	for c.keepsWatching() {
		time.Sleep(suspendPoll)
		if lead := boottime.Now() - time.Since(start); (lead - known).Abs() > time.Millisecond {
			known = lead
			for _, lock := range c.locks() {
				lock.onClock()
			}
		}
	}
}

func (c *Coordinator) keepsWatching() bool {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.watching = len(c.held) > 0
	return c.watching
}
