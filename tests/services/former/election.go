// The election of go.md in 0.12.0. The context of the shutdown ends only the campaign.
package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"example.com/cachalot"
)

func schedule(ctx context.Context, token cachalot.Token) {
	for ctx.Err() == nil {
		url := fmt.Sprintf("%s/tick?token=%d", os.Getenv("STORE"), token)
		request, _ := http.NewRequest("PUT", url, nil)
		if response, err := http.DefaultClient.Do(request); err == nil {
			response.Body.Close()
		}
		time.Sleep(200 * time.Millisecond)
	}
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	lease, _ := time.ParseDuration(os.Getenv("LEASE_SECONDS") + "s")
	cluster := cachalot.NewCoordinator("", nil, nil)
	defer cluster.Close()
	for ctx.Err() == nil {
		if leadership, err := cluster.Election("scheduler").Campaign(ctx, "web", lease); err == nil {
			schedule(leadership.Context(), leadership.Token())
			leadership.Release()
		}
		time.Sleep(200 * time.Millisecond)
	}
}
