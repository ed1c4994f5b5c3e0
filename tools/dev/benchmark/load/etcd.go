//go:build etcd

package main

import (
	"context"
	"os"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.etcd.io/etcd/pkg/transport"
)

func init() { systems["etcd"] = connectToEtcd }

// All locks share one connection and one session, which is the least that etcd needs.
func connectToEtcd(addresses []string) pair {
	files := transport.TLSInfo{
		CertFile:      os.Getenv("CACHALOT_CLIENT_CERT"),
		KeyFile:       os.Getenv("CACHALOT_CLIENT_KEY"),
		TrustedCAFile: os.Getenv("CACHALOT_CLIENT_CA"),
	}
	ctx := context.Background()
	connect := func(addresses ...string) *clientv3.Client {
		return must(clientv3.New(clientv3.Config{Endpoints: addresses, TLS: must(files.ClientConfig()), DialTimeout: 10 * time.Second}))
	}
	client := connect(addresses...)
	for _, address := range addresses {
		if status := must(client.Status(ctx, address)); status.Leader == status.Header.MemberId {
			must(0, client.Close())
			client = connect(address)
			break
		}
	}
	session := must(concurrency.NewSession(client, concurrency.WithTTL(int(lease.Seconds()))))
	return func(key string) error {
		mutex := concurrency.NewMutex(session, key)
		if err := mutex.Lock(ctx); err != nil {
			return err
		}
		return mutex.Unlock(ctx)
	}
}
