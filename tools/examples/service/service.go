// A service that takes deposits under a lock, and whose leader writes a tick.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/signal"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"

	"example.com/cachalot"
)

var (
	cluster     = cachalot.NewCoordinator("", nil, nil)
	depositPath = regexp.MustCompile(`^/deposit/([\w-]+)$`)
	lease       time.Duration
)

func main() {
	var err error
	if lease, err = time.ParseDuration(setting("LEASE_SECONDS", "15") + "s"); err != nil {
		log.Fatal("LEASE_SECONDS: ", err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	server := &http.Server{Addr: setting("LISTEN", "127.0.0.1:8080"), Handler: http.HandlerFunc(handle)}
	go func() {
		if err := server.ListenAndServe(); err != http.ErrServerClosed {
			log.Fatal(err)
		}
	}()
	go func() {
		if err := cluster.Election("scheduler").Lead(ctx, schedule, &cachalot.LeadOptions{TTL: lease}); err != nil {
			log.Fatal(err)
		}
	}()

	<-ctx.Done()
	grace, cancel := context.WithTimeout(context.Background(), 27*time.Second)
	defer cancel()
	answered := make(chan error)
	go func() { answered <- server.Shutdown(grace) }() // stops accepting, and waits for the answers
	cluster.Drain(25 * time.Second)                    // logs the locks that are still held then
	<-answered
}

func schedule(ctx context.Context, lock *cachalot.HeldLock) error {
	for ctx.Err() == nil {
		if _, err := store("PUT", "tick", lock.Token(), "tick"); err != nil {
			log.Print("the tick failed: ", err)
		}
		time.Sleep(200 * time.Millisecond)
	}
	return nil
}

func handle(w http.ResponseWriter, r *http.Request) {
	match := depositPath.FindStringSubmatch(r.URL.Path)
	if r.Method != "POST" || match == nil {
		http.NotFound(w, r)
		return
	}
	lock, err := cluster.Acquire(r.Context(), "account/"+match[1], lease, &cachalot.Options{Wait: 2 * time.Second})
	if errors.Is(err, cachalot.ErrHeld) || errors.Is(err, cachalot.ErrTimedOut) {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	} else if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	// The answer does not wait for the release, which is slow in an outage. Drain does.
	defer func() { go lock.Release() }()
	if balance, err := deposit("account-"+match[1], lock.Token()); err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
	} else {
		fmt.Fprint(w, balance)
	}
}

// The store refuses a stale token, so its answer alone says whether the deposit was made.
func deposit(name string, token cachalot.Token) (int, error) {
	text, err := store("GET", name, token, "")
	if err != nil {
		return 0, err
	}
	balance, err := strconv.Atoi("0" + text) // a new account is empty
	if err == nil {
		_, err = store("PUT", name, token, strconv.Itoa(balance+1))
	}
	return balance + 1, err
}

func store(method, name string, token cachalot.Token, value string) (string, error) {
	url := fmt.Sprintf("%s/%s?token=%d", setting("STORE", "http://127.0.0.1:8000"), name, token)
	request, err := http.NewRequest(method, url, strings.NewReader(value))
	if err != nil {
		return "", err
	}
	response, err := (&http.Client{Timeout: 2 * time.Second}).Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("the store answered %s", response.Status)
	}
	if method == "PUT" {
		return "", nil // accepted, even if the rest of the answer is lost
	}
	body, err := io.ReadAll(response.Body)
	return string(body), err
}

func setting(name, fallback string) string {
	if value := os.Getenv(name); value != "" {
		return value
	}
	return fallback
}
