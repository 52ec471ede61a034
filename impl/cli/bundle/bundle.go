// Package bundle records an agent's diagnostics through its HTTP API, in the layout of Consul's debug
// archives, and redacts the secrets that it recognizes.
package bundle

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/api"
)

// TimeLayout formats times in file names.
const TimeLayout = "2006-01-02T15-04-05Z"

// traceDuration is the duration of the execution trace, which grows by megabytes per second on a busy agent.
const traceDuration = 10 * time.Second

// Targets returns the names of everything that can be recorded.
func Targets() []string { return []string{"metrics", "logs", "pprof", "host", "agent", "members"} }

// Options configure a recording.
type Options struct {
	Duration time.Duration
	Interval time.Duration
	Targets  []string
	Progress func(line string) // never called concurrently
}

// Validate checks the target names, and Consul's minimums for the duration and the interval.
func (o Options) Validate() error {
	switch {
	case o.Duration < 10*time.Second:
		return errors.New("duration must be at least 10s")
	case o.Interval < 5*time.Second:
		return errors.New("interval must be at least 5s")
	}
	for _, target := range o.Targets {
		if !slices.Contains(Targets(), target) {
			return fmt.Errorf("target not found: %s", target)
		}
	}
	return nil
}

type recorder struct {
	Options
	client   *capi.Client
	dir      string
	redactor *redactor

	mu       sync.Mutex
	failures []string
}

// Record creates dir and fills it, until the duration is over or ctx ends. An unhealthy agent may respond to
// only some requests, so most failures are reported and listed in index.json, not returned.
// Record modifies config and its HTTP client, which the caller must not use afterwards.
func Record(ctx context.Context, config *capi.Config, dir string, o Options) error {
	ctx, cancel := context.WithTimeout(ctx, o.Duration+10*time.Second) // the CPU profile arrives after its duration
	defer cancel()
	client, err := capi.NewClient(config) // sets config.HttpClient, which the client shares
	if err != nil {
		return err
	}
	config.HttpClient.Transport = contextTransport{ctx, config.HttpClient.Transport}
	var self api.AgentSelf
	if _, err := client.Raw().Query("/v1/agent/self", &self, allowStale(ctx)); err != nil {
		return fmt.Errorf("querying the agent: %w", err)
	}
	var members []api.Member
	// If this fails, the other members' node IDs are redacted like any unknown UUID.
	_, _ = client.Raw().Query("/v1/agent/members", &members, allowStale(ctx))
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	r := &recorder{Options: o, client: client, dir: dir, redactor: newRedactor(append(members, self.Member))}
	r.record(ctx)
	return r.appendJSON("index.json", map[string]any{
		"Version": 1, "AgentVersion": self.Config.Version, "TribuneVersion": self.Config.TribuneVersion,
		"Interval": o.Interval.String(), "Duration": o.Duration.String(), "Targets": o.Targets, "Failures": r.failures,
	})
}

// contextTransport gives ctx to requests that cannot be canceled. The Consul client's Heap and Goroutine
// take no context, and its PProf can request those profiles only as delta profiles.
type contextTransport struct {
	ctx  context.Context
	next http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (t contextTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Context().Done() == nil {
		r = r.WithContext(t.ctx)
	}
	return t.next.RoundTrip(r)
}

func allowStale(ctx context.Context) *capi.QueryOptions {
	return (&capi.QueryOptions{AllowStale: true}).WithContext(ctx)
}

func (r *recorder) record(ctx context.Context) {
	period, cancel := context.WithTimeout(ctx, r.Duration)
	defer cancel()
	var tasks sync.WaitGroup
	defer tasks.Wait()
	start := func(target, file string, capture func(file string) error) {
		if slices.Contains(r.Targets, target) {
			tasks.Go(func() { r.noteFailure(file, capture(file)) })
		}
	}
	if slices.Contains(r.Targets, "pprof") {
		if index, err := r.client.Debug().PProf(ctx, "", 0); err == nil {
			index.Close()
		} else {
			r.noteFailure("profiles (they need enable_debug, and operator:read with ACLs)", err)
			r.Targets = slices.DeleteFunc(slices.Clone(r.Targets), func(t string) bool { return t == "pprof" })
		}
	}
	start("agent", "agent.json", r.endpoint(ctx, "/v1/agent/self"))
	start("host", "host.json", r.endpoint(ctx, "/v1/agent/host"))
	start("members", "members.json", r.endpoint(ctx, "/v1/agent/members"))
	start("members", "listpeers.json", r.endpoint(ctx, "/v1/operator/raft/configuration"))
	start("logs", "consul.log", func(file string) error { return r.followLog(period, file) })
	start("pprof", "profile.prof", r.timedProfile(ctx, "profile", r.Duration))
	start("pprof", "trace.out", r.timedProfile(ctx, "trace", traceDuration))
	for started := time.Now(); ; {
		sampleDir := time.Now().UTC().Format(TimeLayout)
		start("metrics", "metrics.json", r.endpoint(ctx, "/v1/agent/metrics"))
		start("pprof", sampleDir+"/heap.prof", r.profile(r.client.Debug().Heap))
		start("pprof", sampleDir+"/goroutine.prof", r.profile(r.client.Debug().Goroutine))
		r.mu.Lock()
		r.Progress(fmt.Sprintf("Capturing a sample at %v of %v", time.Since(started).Round(time.Second), r.Duration))
		r.mu.Unlock()
		if period.Err() != nil {
			return
		}
		// Directory names have a resolution of one second, so skip a sample that would be taken within a
		// second of the final sample at the deadline.
		var next <-chan time.Time
		if end, _ := period.Deadline(); time.Until(end) > r.Interval+time.Second {
			next = time.After(r.Interval)
		}
		select {
		case <-period.Done():
		case <-next:
		}
		if ctx.Err() != nil {
			return
		}
	}
}

// noteFailure reports and records err, unless it is nil.
func (r *recorder) noteFailure(what string, err error) {
	if err == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failures = append(r.failures, r.redactor.text(fmt.Sprintf("%s: %v", what, err)))
	r.Progress(fmt.Sprintf("Warning: could not capture %s: %v", what, err))
}

func (r *recorder) endpoint(ctx context.Context, path string) func(file string) error {
	return func(file string) error {
		var response any
		if _, err := r.client.Raw().Query(path, &response, allowStale(ctx)); err != nil {
			return err
		}
		return r.appendJSON(file, r.redactor.tree(response, false))
	}
}

// profile returns a function that captures one of Go's profiles. They hold call stacks and counts but no memory
// contents, so they need no redaction.
func (r *recorder) profile(fetch func() ([]byte, error)) func(file string) error {
	return func(file string) error {
		b, err := fetch()
		if err != nil {
			return err
		}
		return r.appendFile(file, bytes.NewReader(b))
	}
}

func (r *recorder) timedProfile(ctx context.Context, name string, d time.Duration) func(file string) error {
	return func(file string) error {
		body, err := r.client.Debug().PProf(ctx, name, int(d.Seconds()))
		if err != nil {
			return err
		}
		defer body.Close()
		return r.appendFile(file, body)
	}
}

func (r *recorder) followLog(ctx context.Context, file string) error {
	stop := make(chan struct{})
	lines, err := r.client.Agent().Monitor("trace", stop, allowStale(ctx))
	if err != nil {
		return err
	}
	// After the response ends, the Consul client keeps sending empty lines until stop is closed.
	for line := <-lines; line != ""; line = <-lines {
		err = cmp.Or(err, r.appendFile(file, strings.NewReader(r.redactor.text(line)+"\n")))
	}
	close(stop)
	for range lines {
	}
	if err == nil && ctx.Err() == nil {
		return errors.New("the log ended early")
	}
	return err
}

func (r *recorder) appendJSON(file string, v any) error {
	b, err := json.MarshalIndent(v, "", "\t")
	if err != nil {
		return err
	}
	return r.appendFile(file, bytes.NewReader(append(b, '\n')))
}

// appendFile appends to a file of the recording.
func (r *recorder) appendFile(file string, content io.Reader) error {
	name := filepath.Join(r.dir, file)
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	return errors.Join(err, f.Close())
}
