package tests

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"example.com/cachalot"
)

const patience = time.Minute

var (
	program = os.Getenv("CACHALOT_PROGRAM")
	noWait  = &cachalot.Options{Wait: cachalot.NoWait}
)

func TestMain(m *testing.M) {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "CACHALOT_") {
			os.Unsetenv(name)
		}
	}
	os.Exit(m.Run())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func expect[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("got %#v, want %#v", got, want)
	}
}

func expectError(t *testing.T, err error, targets ...error) {
	t.Helper()
	for _, target := range targets {
		if !errors.Is(err, target) {
			t.Fatalf("got %v, want %v", err, target)
		}
	}
	if errors.Is(err, cachalot.ErrRefused) && errors.Is(err, cachalot.ErrUnknown) {
		t.Fatalf("%v is both refused and unknown", err)
	}
}

func await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for end := time.Now().Add(patience); !condition(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("waited %v for %s", patience, what)
		}
	}
}

func receive[T any](t *testing.T, channel <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-channel:
	case <-time.After(patience):
		t.Fatalf("waited %v for a channel", patience)
	}
	return value
}

func bounded(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	t.Cleanup(cancel)
	return ctx
}

// shortFolder is for sockets, whose paths are limited to 107 bytes.
func shortFolder(t *testing.T) string {
	folder, err := os.MkdirTemp("/tmp", "go")
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(folder) })
	return folder
}

var usedAddresses sync.Map

// freeAddress returns a port of loopback that is free for TCP and UDP.
func freeAddress(t *testing.T) string {
	for i := 0; i < 100; i++ {
		tcp, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		address := tcp.Addr().String()
		udp, err := net.ListenPacket("udp", address)
		tcp.Close()
		if err == nil {
			udp.Close()
			if _, isUsed := usedAddresses.LoadOrStore(address, true); !isUsed {
				return address
			}
		}
	}
	t.Fatal("found no free port")
	return ""
}

func output(t *testing.T, command *exec.Cmd) string {
	t.Helper()
	text, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", command, err, text)
	}
	return string(text)
}

func cli(t *testing.T, words ...string) string {
	t.Helper()
	return output(t, exec.CommandContext(bounded(t), program, words...))
}

// process is a child that is killed when its test ends.
type process struct {
	*exec.Cmd
	log    string
	exited chan struct{}
}

func start(t *testing.T, variables []string, words ...string) *process {
	log, err := os.CreateTemp(t.TempDir(), "log")
	must(t, err)
	defer log.Close()
	p := &process{exec.Command(words[0], words[1:]...), log.Name(), make(chan struct{})}
	p.Env = append(os.Environ(), variables...)
	p.Stdout, p.Stderr = log, log
	p.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(t, p.Start())
	go func() {
		_ = p.Wait() // ProcessState has the result
		close(p.exited)
	}()
	t.Cleanup(func() {
		_ = p.Process.Kill() // it may have exited
		receive(t, p.exited)
		if t.Failed() {
			t.Logf("%v:\n%s", words, p.said())
		}
	})
	return p
}

func (p *process) said() string {
	text, _ := os.ReadFile(p.log)
	return string(text)
}

// end sends a signal and returns the exit code.
func (p *process) end(t *testing.T, signal syscall.Signal) int {
	t.Helper()
	must(t, p.Process.Signal(signal))
	receive(t, p.exited)
	return p.ProcessState.ExitCode()
}

type agent struct {
	*process
	words   []string
	socket  string
	clients string // HOST:PORT
}

func (a *agent) restart(t *testing.T, signal syscall.Signal) {
	a.end(t, signal)
	a.process = start(t, nil, a.words...)
}

// cluster has durable agents with certificates, all of which are voters.
type cluster struct {
	agents []*agent
	pki    string
}

func startCluster(t *testing.T, size int, flags ...string) *cluster {
	folder := shortFolder(t)
	c := &cluster{pki: filepath.Join(folder, "pki")}
	var names, addresses []string
	for i := 0; i < size; i++ {
		names, addresses = append(names, fmt.Sprint("n", i)), append(addresses, freeAddress(t))
	}
	cli(t, "cert", "ca", "--dir", c.pki)
	cli(t, append([]string{"cert", "node", "--dir", c.pki}, names...)...)
	cli(t, "cert", "client", "web", "--dir", c.pki)
	for i, name := range names {
		a := &agent{socket: filepath.Join(folder, name+".sock"), clients: freeAddress(t)}
		a.words = append([]string{program, "agent", "--bind", addresses[i], "--join", strings.Join(addresses, ","),
			"--founders", strings.Join(names, ","), "--birth-delay", "100ms", "--promote-after", "100ms",
			"--await-init=false", "--data-dir", filepath.Join(folder, name), "--fsync", "none", "--socket", a.socket, "--clients", a.clients,
			"--cert", c.file(name + ".pem"), "--key", c.file(name + ".key"), "--ca", c.file("ca.pem"),
			"--crl", c.file("crl.pem")}, flags...)
		a.process = start(t, nil, a.words...)
		c.agents = append(c.agents, a)
	}
	for _, a := range c.agents {
		await(t, "the voters", func() bool {
			var status struct {
				HasSession bool `json:"has_session"`
				Survival   struct {
					Alive int `json:"voters_alive"`
				}
			}
			text, _ := exec.CommandContext(bounded(t), program, "status", "--json", "--agent", a.socket).Output()
			return json.Unmarshal(text, &status) == nil && status.HasSession && status.Survival.Alive == size
		})
		client := coordinator(t, nil, a.socket)
		await(t, "portable grants", func() bool {
			lock := acquire(t, client, "probe", time.Minute, nil)
			must(t, lock.Release())
			return lock.Portable()
		})
	}
	return c
}

func (c *cluster) file(name string) string { return filepath.Join(c.pki, name) }

func (c *cluster) credentials() *cachalot.Config {
	return &cachalot.Config{
		CertFile: c.file("web.pem"), KeyFile: c.file("web.key"), CAFile: c.file("ca.pem"), CRLFile: c.file("crl.pem"),
	}
}

func coordinator(t *testing.T, config *cachalot.Config, agents ...string) *cachalot.Coordinator {
	client := cachalot.NewCoordinator(agents[0], agents[1:], config)
	t.Cleanup(func() { client.Close() })
	return client
}

// connect returns a client of some agents, over TLS or their sockets.
func (c *cluster) connect(t *testing.T, overTLS bool, numbers ...int) *cachalot.Coordinator {
	var names []string
	for _, number := range numbers {
		if overTLS {
			names = append(names, c.agents[number].clients)
		} else {
			names = append(names, c.agents[number].socket)
		}
	}
	client := coordinator(t, c.credentials(), names...)
	must(t, client.Connect())
	return client
}

func (c *cluster) local(t *testing.T, numbers ...int) *cachalot.Coordinator {
	return c.connect(t, false, numbers...)
}

func (a *agent) awaitWaiters(t *testing.T, key string, count int) {
	t.Helper()
	await(t, fmt.Sprint(count, " waiters"), func() bool {
		var state struct{ Locks []struct{ Waiters []any } }
		must(t, json.Unmarshal([]byte(cli(t, "why", key, "--json", "--agent", a.socket)), &state))
		return len(state.Locks[0].Waiters) == count
	})
}

// overBoth runs a test over sockets and over TLS.
func overBoth(t *testing.T, test func(t *testing.T, overTLS bool)) {
	t.Parallel()
	t.Run("socket", func(t *testing.T) { t.Parallel(); test(t, false) })
	t.Run("tls", func(t *testing.T) { t.Parallel(); test(t, true) })
}

func acquire(t *testing.T, client *cachalot.Coordinator, key string, ttl time.Duration, options *cachalot.Options) *cachalot.HeldLock {
	t.Helper()
	lock, err := client.Acquire(bounded(t), key, ttl, options)
	must(t, err)
	return lock
}

type result struct {
	lock *cachalot.HeldLock
	err  error
}

func acquireLater(ctx context.Context, client *cachalot.Coordinator, key string, ttl time.Duration) <-chan result {
	results := make(chan result, 1)
	go func() {
		lock, err := client.Acquire(ctx, key, ttl, nil)
		results <- result{lock, err}
	}()
	return results
}

func granted(t *testing.T, results <-chan result) *cachalot.HeldLock {
	t.Helper()
	r := receive(t, results)
	must(t, r.err)
	must(t, r.lock.Err())
	return r.lock
}

// expectKept fails if the lock ends within the given time, or is no longer the
// one that the cluster lists.
func expectKept(t *testing.T, lock *cachalot.HeldLock, length time.Duration, observer *cachalot.Coordinator) {
	t.Helper()
	select {
	case <-lock.Context().Done():
		t.Fatal(lock.Err())
	case <-time.After(length):
	}
	locks, err := observer.List(bounded(t), lock.Key())
	must(t, err)
	expect(t, len(locks), 1)
	expect(t, locks[0].Token, lock.Token())
}
