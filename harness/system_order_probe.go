package harness

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"
)

const (
	probeName     = "probe" // the machine that sends the requests of Wait.Path
	probeInterval = 250 * time.Millisecond
)

// A readinessProbe repeats the request of a Wait with a Path, until it succeeds.
type readinessProbe struct {
	node string // the one that waits
	url  string
	err  error // of the last request; nil once one has succeeded
}

// startProbes starts a probe for each Wait with a Path.
func (r *run) startProbes() {
	for _, name := range r.system.processes() {
		if w := r.system.Order[name]; w.Path != "" {
			r.probes = append(r.probes, &readinessProbe{node: name, url: r.system.url(w), err: errors.New("no response")})
		}
	}
	if len(r.probes) == 0 {
		return
	}
	r.startOn(r.helperNode(probeName, 3), 0, func(ctx context.Context, c *Client) {
		client := c.httpClient(false)
		client.Timeout = r.system.Timeout
		var wg sync.WaitGroup
		for _, p := range r.probes {
			wg.Go(func() {
				for p.err != nil && ctx.Err() == nil {
					time.Sleep(probeInterval)
					p.err = p.send(client)
				}
			})
		}
		wg.Wait()
	})
}

// send sends the request once.
func (p *readinessProbe) send(client *http.Client) error {
	response, err := client.Get(p.url)
	if err != nil {
		return err
	}
	_ = response.Body.Close() // only the status matters
	if response.StatusCode/100 != 2 {
		return fmt.Errorf("status %s", response.Status)
	}
	return nil
}

// probeError returns the error of the last request of a node's Wait, or nil if it has succeeded or there is none.
func (r *run) probeError(node string) error {
	for _, p := range r.probes {
		if p.node == node {
			return p.err
		}
	}
	return nil
}
