package tests

import (
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/cachalot"
	"example.com/cachalot/internal/rundir"
)

const stranger = 4321

func expectRefusal(t *testing.T, client *cachalot.Coordinator, reason error, text string) {
	t.Helper()
	err := client.Connect()
	expectError(t, err, reason, cachalot.ErrRefused)
	if !strings.Contains(err.Error(), text) {
		t.Fatalf("got %v, want %q", err, text)
	}
}

// It is not parallel, because it changes the run directory of new coordinators.
func TestTheOwnerOfTheRunFolderIsTrusted(t *testing.T) {
	run, c := shortFolder(t), startCluster(t, 1)
	defer func(path string) { rundir.Path = path }(rundir.Path)
	rundir.Path = run
	home, socket := filepath.Join(run, "cachalot"), c.agents[0].socket
	if os.Chown(filepath.Dir(socket), stranger, -1) != nil {
		t.Skip("only root can give a folder away")
	}
	refuses := func(config *cachalot.Config) {
		t.Helper()
		expectRefusal(t, coordinator(t, config, socket), cachalot.ErrDenied, "belongs to user 4321")
	}
	early := coordinator(t, nil, socket)
	expectError(t, early.Connect(), cachalot.ErrDenied)
	must(t, os.Mkdir(home, 0o755))
	must(t, os.Chown(home, stranger, -1))
	must(t, early.Connect())

	refuses(&cachalot.Config{AgentUser: "root"})
	refuses(&cachalot.Config{AgentUser: "1234"})
	for _, mode := range []os.FileMode{0o775, 0o757, 0o777 | os.ModeSticky} {
		must(t, os.Chmod(run, mode))
		refuses(nil)
	}
	must(t, os.Chmod(run, 0o755))
	must(t, os.Chown(run, stranger, -1))
	refuses(nil)
	must(t, os.Chown(run, 0, -1))

	must(t, os.Chmod(filepath.Dir(socket), 0o777))
	expectRefusal(t, coordinator(t, nil, socket), cachalot.ErrDenied, "others may write")
	must(t, os.Chmod(filepath.Dir(socket), 0o755))

	must(t, os.Rename(home, home+".real"))
	must(t, os.Symlink(home+".real", home))
	must(t, os.Lchown(home, stranger, -1))
	refuses(nil)
}

// It is not parallel, because it sets variables.
func TestAFolderHasTheCertificateFiles(t *testing.T) {
	c := startCluster(t, 1)
	cli(t, "cert", "client", "client", "--dir", c.pki)
	copied := &cluster{pki: filepath.Join(t.TempDir(), "pki")}
	receive(t, start(t, nil, "cp", "-a", c.pki, copied.pki).exited)
	client := func(config cachalot.Config) *cachalot.Coordinator {
		return coordinator(t, &config, c.agents[0].clients)
	}
	here, err := os.Getwd()
	must(t, err)
	relative, err := filepath.Rel(here, copied.pki)
	must(t, err)

	// Only the client gets the list that revokes the agent, and only later.
	cli(t, "cert", "revoke", "n0", "--dir", copied.pki)
	must(t, os.Rename(copied.file("crl.pem"), copied.file("aside.pem")))
	for _, folder := range []string{copied.pki, copied.pki + "/", relative} {
		must(t, client(cachalot.Config{CertFile: folder}).Connect())
	}
	expectRefusal(t, client(cachalot.Config{CertFile: copied.file("absent")}), cachalot.ErrInvalid, "absent is not a folder")
	t.Setenv("CACHALOT_CLIENT_CERT", copied.pki)
	early := client(cachalot.Config{})
	must(t, os.Symlink("aside.pem", copied.file("crl.pem")))
	expectRefusal(t, early, cachalot.ErrDenied, "is revoked")

	must(t, os.Remove(copied.file("aside.pem")))
	expectRefusal(t, client(cachalot.Config{}), cachalot.ErrInvalid, copied.file("crl.pem"))
	for _, name := range []string{"ca.pem", "client.key"} {
		must(t, os.Remove(copied.file(name)))
		expectRefusal(t, client(cachalot.Config{}), cachalot.ErrInvalid, copied.file(name))
	}
	t.Setenv("CACHALOT_CLIENT_CA", c.file("ca.pem"))
	must(t, client(cachalot.Config{KeyFile: c.file("client.key"), CRLFile: c.file("crl.pem")}).Connect())
	must(t, os.Remove(copied.file("client.pem")))
	expectRefusal(t, client(cachalot.Config{}), cachalot.ErrInvalid, copied.file("client.pem"))
}

func TestTheLongestTimeoutDoesNotOverflow(t *testing.T) {
	t.Parallel()
	client := coordinator(t, &cachalot.Config{Timeout: math.MaxInt64}, startCluster(t, 1).agents[0].socket)
	_, err := client.Get(bounded(t), "key")
	must(t, err)
	must(t, acquire(t, client, "key", time.Minute, nil).Release())
}

func TestOnlyAnHTTPSURLNamesAnAgent(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	address := c.agents[0].clients
	for _, url := range []string{"https://" + address, "HTTPS://" + address + "/"} {
		must(t, coordinator(t, c.credentials(), url).Connect())
	}
	for _, url := range []string{
		"http://" + address, "unix://" + c.agents[0].socket, "https://" + address + "/v1", "https://me@" + address,
		"https://localhost", "https://",
	} {
		expectRefusal(t, coordinator(t, c.credentials(), url), cachalot.ErrInvalid, "give HOST:PORT or the path of a socket")
	}
}
