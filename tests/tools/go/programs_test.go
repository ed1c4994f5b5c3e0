package tests

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"sort"
	"strings"
	"syscall"
	"testing"
	"time"
)

const tree = "../../.."

func build(t *testing.T, name string) string {
	binary := filepath.Join(t.TempDir(), "program")
	output(t, exec.CommandContext(bounded(t), "go", "build", "-o", binary, name))
	return binary
}

func TestTheTimeExampleHasOneWinnerWhoseDeathFreesTheLock(t *testing.T) {
	t.Parallel()
	timelock, c := build(t, "example.com/cachalot/examples/timelock"), startCluster(t, 1)
	a := c.agents[0]
	for _, mistake := range []string{"noon", "2001-01-01T00:00:00Z"} {
		p := start(t, nil, timelock, a.socket, mistake)
		receive(t, p.exited)
		expect(t, p.ProcessState.ExitCode(), 2)
	}
	contest := func() (winner *process) {
		var all []*process
		for i := 0; i < 3; i++ {
			all = append(all, start(t, nil, timelock, a.socket, "+300ms"))
		}
		for _, p := range all {
			await(t, "an attempt", func() bool { return strings.Contains(p.said(), "locked") })
			if !strings.Contains(p.said(), "not locked") {
				expect(t, winner, nil)
				winner = p
			}
		}
		expect(t, winner != nil, true)
		return winner
	}
	winner := contest()
	expect(t, winner.end(t, syscall.SIGINT), 0)
	expect(t, strings.Contains(winner.said(), "released example-key"), true)

	for _, isRestarted := range []bool{false, true} {
		winner = contest()
		if isRestarted {
			a.restart(t, syscall.SIGKILL)
			c.local(t, 0)
			time.Sleep(3 * time.Second) // for the winner to reconnect
		}
		waiter := acquireLater(bounded(t), c.local(t, 0), "example-key", time.Minute)
		a.awaitWaiters(t, "example-key", 1)
		winner.end(t, syscall.SIGKILL)
		next := granted(t, waiter) // waits for less than the lease of two minutes
		must(t, next.Release())
	}
}

func TestCountersDoNotOverlapWhileAgentsFail(t *testing.T) {
	t.Parallel()
	counter, c := build(t, "./counter"), startCluster(t, 3)
	file := filepath.Join(t.TempDir(), "holds")
	variables := []string{
		"CACHALOT_CLIENT_CERT=" + c.file("web.pem"), "CACHALOT_CLIENT_KEY=" + c.file("web.key"),
		"CACHALOT_CLIENT_CA=" + c.file("ca.pem"),
	}
	var counters []*process
	for _, list := range []string{c.agents[0].socket + "," + c.agents[1].socket, c.agents[0].clients + "," + c.agents[2].clients} {
		counters = append(counters, start(t, append(variables, "CACHALOT_AGENT="+list), counter, "count", file, "8"))
	}
	for i, signal := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
		time.Sleep(2 * time.Second)
		c.agents[i].restart(t, signal)
	}
	for _, p := range counters {
		receive(t, p.exited)
		expect(t, p.ProcessState.ExitCode(), 0)
	}

	text, err := os.ReadFile(file)
	must(t, err)
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	holds, names := make([]struct{ token, begin, end int64 }, len(lines)), map[string]bool{}
	for i, line := range lines {
		var name string
		_, err := fmt.Sscan(line, &holds[i].token, &holds[i].begin, &holds[i].end, &name)
		must(t, err)
		names[name] = true
	}
	expect(t, len(names), 4)
	sort.Slice(holds, func(i, j int) bool { return holds[i].begin < holds[j].begin })
	for i := 1; i < len(holds); i++ {
		if holds[i].begin <= holds[i-1].end || holds[i].token <= holds[i-1].token {
			t.Fatalf("%+v follows %+v", holds[i], holds[i-1])
		}
	}
}

// The imports that the guide's examples omit.
const guideImports = `package main

import ("context"; "database/sql"; "errors"; "os/signal"; "syscall"; "testing"; "time"; "example.com/cachalot")
`

// Runs the guide's program outside the tree, after each way of installing, and then its test.
func TestTheManualWorksAsWritten(t *testing.T) {
	t.Parallel()
	guide, err := os.ReadFile(tree + "/tools/docs/guide-go.md")
	must(t, err)
	reference, err := os.ReadFile(tree + "/tools/docs/go.md")
	must(t, err)
	examples := regexp.MustCompile("(?s)```go\n(.*?)```").FindAllSubmatch(guide, -1)
	source, functions := examples[0][1], guideImports
	for _, example := range examples[1 : len(examples)-1] { // the service has a test of its own
		functions += string(example[1])
	}
	installations := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllSubmatch(append(guide, reference...), -1)
	expect(t, len(installations), 2)

	home, socket := t.TempDir(), startCluster(t, 1).agents[0].socket
	shell := func(folder, script string) string {
		t.Helper()
		command := exec.CommandContext(bounded(t), "bash", "-ec", strings.ReplaceAll(script, "/srv/cachalot", home+"/cachalot"))
		command.Dir = folder
		command.Env = append(os.Environ(), "HOME="+home, "GOPATH="+home+"/go", "CACHALOT_AGENT="+socket,
			"GIT_CONFIG_GLOBAL="+home+"/.gitconfig", "GOFLAGS=-modcacherw -buildvcs=false")
		return output(t, command)
	}
	shell(tree, `
		git config --global protocol.allow never
		git config --global protocol.file.allow always
		mkdir -p /srv/cachalot/tools
		cp -rL tools/go /srv/cachalot/tools
		cd /srv/cachalot
		git init -q
		git add .
		git -c user.name=test -c user.email=test@example.com commit -q -m test`)
	for i, installation := range installations {
		folder := t.TempDir()
		must(t, os.WriteFile(folder+"/main.go", source, 0o644))
		said := shell(folder, "go mod init report\n"+string(installation[1])+"go build\nexec ./report")
		if !regexp.MustCompile(`writing with token \d+\n`).MatchString(said) {
			t.Fatal(said)
		}
		if i > 0 {
			continue
		}
		must(t, os.WriteFile(folder+"/guide_test.go", []byte(functions), 0o644))
		if said := shell(folder, "go test -vet=off -v"); !strings.Contains(said, "--- PASS: TestALoss") {
			t.Fatal(said)
		}
	}
}
