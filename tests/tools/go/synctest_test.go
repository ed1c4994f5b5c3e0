//go:build go1.25

//go:debug asynctimerchan=0

package tests

import (
	"testing"
	"testing/synctest"
	"time"

	"example.com/cachalot"
)

func TestTheTestClusterFollowsTheClockOfSynctest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := cachalot.NewTestCluster(nil)
		defer cluster.Close()
		renewed := acquire(t, cluster.Coordinator, "renewed", time.Minute, nil)
		fixed := acquire(t, cluster.Coordinator, "fixed", time.Hour, &cachalot.Options{NoRenew: true})
		time.Sleep(59 * time.Minute)
		must(t, fixed.Err())
		_, err := cluster.Acquire(t.Context(), "renewed", time.Minute, &cachalot.Options{Wait: time.Minute})
		expectError(t, err, cachalot.ErrTimedOut)
		expectError(t, fixed.Err(), cachalot.ErrExpired)
		must(t, renewed.Release())
	})
}
