// Holds a lock through the HTTP API. See docs/http.md.
package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"time"
)

type answer struct {
	State, Message string
	Token          int64
	ValidSeconds   float64 `json:"valid_seconds"`
	status         int
	validUntil     time.Time
}

// A proxy answers 502 or 504 while the server restarts.
func (a answer) unavailable() bool { return a.status >= 502 && a.status <= 504 }

func (a answer) failed() bool { return a.status >= 500 || a.status == 408 || a.status == 429 }

// The work gets this time to stop, before another client can have the lock.
const margin = 2 * time.Second

var client = http.Client{
	Timeout:       10 * time.Second,
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

func call(ctx context.Context, method, url string, body []byte) (a answer) {
	request, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil || request.URL.Host == "" || !strings.HasPrefix(request.URL.Scheme, "http") {
		return answer{status: 400, Message: "set LOCKS to a URL such as http://localhost:3145"}
	}
	request.Header.Set("Content-Type", "application/json")
	sent := time.Now()
	response, err := client.Do(request)
	if err != nil { // The outer error contains the secret id.
		return answer{status: 503, Message: errors.Unwrap(err).Error()}
	}
	defer response.Body.Close()
	json.NewDecoder(response.Body).Decode(&a)
	if a.status = response.StatusCode; a.status == 200 && a.State != "held" {
		return answer{status: 503, Message: "incomplete answer"}
	}
	a.validUntil = sent.Add(time.Duration(a.ValidSeconds*float64(time.Second)) - margin)
	return a
}

func pause(ctx context.Context, length time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(length):
	}
	return ctx.Err() == nil
}

func withLock(ctx context.Context, name string, work func(context.Context, int64) error) error {
	url := strings.TrimRight(os.Getenv("LOCKS"), "/") + "/api/v1/requests/" + rand.Text()
	body, _ := json.Marshal(map[string]any{"name": name, "ttl_seconds": 30, "wait_seconds": 5})
	grant := call(ctx, "PUT", url, body)
	defer func() {
		lease, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		defer cancel()
		for call(lease, "DELETE", url, nil).failed() && grant.status == 200 && pause(lease, time.Second) {
		}
	}()
	for ; grant.status != 200; grant = call(ctx, "PUT", url, body) {
		if grant.status != 429 && !grant.unavailable() || ctx.Err() != nil {
			return fmt.Errorf("no lock: %d %s", grant.status, grant.Message)
		}
		if grant.State == "" {
			log.Printf("trying again: %d %s", grant.status, grant.Message)
			pause(ctx, time.Second)
		}
	}

	held, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	lose := func() { stop(fmt.Errorf("lost the lock %s", name)) }
	expiry := time.AfterFunc(time.Until(grant.validUntil), lose)
	// Cancelled work needs its lock until it has returned, so the renewals do not end with ctx.
	working, returned := context.WithCancel(context.WithoutCancel(ctx))
	defer returned()
	go func() {
		for pause(working, time.Second) {
			if a := call(working, "POST", url+"/renew", nil); a.status == 410 {
				lose()
				return
			} else if a.status == 200 && expiry.Stop() {
				expiry.Reset(time.Until(a.validUntil))
			}
		}
	}()
	err := work(held, grant.Token)
	return cmp.Or(context.Cause(held), err)
}

func main() {
	ctx, _ := signal.NotifyContext(context.Background(), os.Interrupt)
	ctx, cancel := context.WithTimeout(ctx, time.Hour)
	defer cancel()
	err := withLock(ctx, "deploy", func(ctx context.Context, token int64) error {
		for step := 0; step < 30 && ctx.Err() == nil; step++ {
			fmt.Println("step", step, "with token", token)
			pause(ctx, 100*time.Millisecond)
		}
		return nil
	})
	if err != nil {
		log.Fatal(err)
	}
}
