package tests

import (
	"encoding/json"
	"fmt"
	"syscall"
	"testing"
	"time"

	"example.com/cachalot"
)

func (a *agent) awaitAttached(t *testing.T, count int) {
	t.Helper()
	await(t, fmt.Sprint(count, " attached locks"), func() bool {
		var status struct {
			Limits map[string]struct{ Used int }
		}
		must(t, json.Unmarshal([]byte(cli(t, "status", "--json", "--agent", a.socket)), &status))
		return status.Limits["client_attached_locks"].Used == count
	})
}

func TestManyLocksShareALeaseAndEachKeepsItsOwnFate(t *testing.T) {
	overBoth(t, func(t *testing.T, overTLS bool) {
		const count, ttl = 600, 8 * time.Second
		c := startCluster(t, 3)
		client, other := c.connect(t, overTLS, 0, 1), c.local(t, 2)
		var locks []*cachalot.HeldLock
		for i := 0; i < count; i++ {
			locks = append(locks, acquire(t, client, fmt.Sprint("key", i), ttl, nil))
		}
		c.agents[0].awaitAttached(t, count)
		c.agents[0].end(t, syscall.SIGKILL)
		c.agents[1].awaitAttached(t, count)
		listed, err := other.List(bounded(t), "")
		must(t, err)
		expect(t, len(listed), count)

		must(t, locks[0].SetValue(bounded(t), "written", false))
		must(t, locks[1].Release())
		acquire(t, other, "key1", ttl, &cachalot.Options{Wait: cachalot.NoWait})
		must(t, other.Revoke(bounded(t), "key2", 0, "it hangs"))
		receive(t, locks[2].Context().Done())
		expectError(t, locks[2].Err(), cachalot.ErrRevoked)
		acquire(t, client, "key3", ttl, &cachalot.Options{Holding: []cachalot.Token{locks[3].Token()}})
		ticket, err := locks[4].Detach(ttl)
		must(t, err)
		_, err = other.Adopt(bounded(t), ticket, ttl)
		must(t, err)
		for _, lock := range locks[5:] {
			must(t, lock.Err())
		}

		// Without a quorum, each lock ends with the shared lease.
		c.agents[1].end(t, syscall.SIGKILL)
		receive(t, locks[5].Context().Done())
		expectError(t, locks[5].Err(), cachalot.ErrExpired)
	})
}
