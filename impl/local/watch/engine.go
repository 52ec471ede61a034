package watch

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/base/system"
)

// Config holds the settings and dependencies of an engine.
type Config struct {
	Address string // address of the agent's own HTTP API: IP:PORT, or the path of a Unix socket
	Token   string // for watches without a token; may be empty
	File    string // persists the last handled results; its directory must exist; "" disables persistence
	Logger  *slog.Logger
	Dialer  Dialer // if set, it replaces Address
}

// Dialer connects to the agent's own HTTP API.
type Dialer interface {
	Dial(context.Context) (net.Conn, error)
}

// Engine runs the watches of an agent.
type Engine struct {
	config    Config
	transport *http.Transport // to the agent itself
	results   resultStore

	mu      sync.Mutex // serializes Set and Close
	running map[string]*activeWatch
	closed  bool
}

// activeWatch is a running watch.
type activeWatch struct {
	stop context.CancelFunc
	done chan struct{}
}

// New returns an engine without watches. It loads the last handled results from before a
// restart.
func New(c Config) *Engine {
	e := &Engine{
		config: c, transport: &http.Transport{DialContext: c.dial},
		results: resultStore{file: c.File}, running: map[string]*activeWatch{},
	}
	if err := e.results.load(); err != nil {
		c.Logger.Warn("could not read the last results of watches; all handlers will run", "error", err)
	}
	return e
}

// dial connects to the agent and ignores the request's address.
func (c Config) dial(ctx context.Context, network, _ string) (net.Conn, error) {
	if c.Dialer != nil {
		return c.Dialer.Dial(ctx)
	}
	if strings.Contains(filepath.ToSlash(c.Address), "/") {
		network = "unix"
	}
	return system.Dial(ctx, network, c.Address)
}

// Set replaces the watches of the agent, at its start and after a reload. Unchanged watches
// keep running, removed ones stop, and new ones start. Set returns once the removed watches
// have stopped, and their running handlers have ended or were killed.
func (e *Engine) Set(watches []*Watch) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return
	}
	ids := make([]string, len(watches))
	keep := map[string]bool{}
	for i, w := range watches {
		ids[i] = w.id
		for n := 2; keep[ids[i]]; n++ { // identical watches get distinct IDs
			ids[i] = fmt.Sprintf("%s-%d", w.id, n)
		}
		keep[ids[i]] = true
	}
	e.stop(keep)
	if err := e.results.forget(keep); err != nil {
		e.config.Logger.Warn("could not remove the results of former watches", "error", err)
	}
	for i, w := range watches {
		if e.running[ids[i]] == nil {
			e.start(ids[i], w)
		}
	}
}

// Close stops all watches and waits for them.
func (e *Engine) Close() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.closed = true
	e.stop(nil)
	e.transport.CloseIdleConnections()
}

// stop stops the watches that are not in keep, all at once, and waits for them.
func (e *Engine) stop(keep map[string]bool) {
	var stopped []string
	for _, id := range slices.Sorted(maps.Keys(e.running)) {
		if !keep[id] {
			stopped = append(stopped, id)
			e.running[id].stop()
		}
	}
	for _, id := range stopped {
		<-e.running[id].done
		delete(e.running, id)
	}
}

func (e *Engine) start(id string, w *Watch) {
	ctx, cancel := context.WithCancel(context.Background())
	r := &activeWatch{stop: cancel, done: make(chan struct{})}
	e.running[id] = r
	log := e.config.Logger.With("watch", w.kind)
	go func() {
		defer close(r.done)
		q := *w.Query
		q.token = "" // tokenTransport adds it
		c := capi.Config{
			Address: "agent", Scheme: "http", Token: placeholderToken,
			HttpClient: &http.Client{Transport: tokenTransport{token: cmp.Or(w.token, e.config.Token), next: e.transport}},
		}
		boot := system.CurrentBoot()
		if w.kind != "event" { // no event may be handled twice
			if err := e.results.enterBoot(id, boot); err != nil {
				log.Error("could not save the result of a watch", "error", err)
			}
		}
		err := q.Follow(ctx, c, e.results.last(id), log, func(c Change) error {
			e.handle(ctx, id, w, c, boot, log)
			return nil
		})
		if err != nil {
			log.Error("a watch ended", "error", err)
		}
	}()
}

// tokenTransport sends requests to the agent itself, with the given token, if any. Consul's client takes
// settings from the environment: a namespace, a scheme, a token or a token file. That suits interactive
// commands, but not the watches of an agent.
type tokenTransport struct {
	token string
	next  http.RoundTripper
}

// placeholderToken stands in for the token that tokenTransport adds. Without one the client would take a
// token from the environment.
const placeholderToken = "set by the transport"

// RoundTrip implements http.RoundTripper.
func (t tokenTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	q := r.URL.Query()
	q.Del("ns")
	q.Del("partition")
	r.URL.RawQuery = q.Encode()
	r.Header.Del("X-Consul-Token")
	if t.token != "" {
		r.Header.Set("X-Consul-Token", t.token)
	}
	return t.next.RoundTrip(r)
}

// maxOutput is the number of bytes of a handler's output that the log keeps.
const maxOutput = 4096

// prefixBuffer keeps the first bytes written to it.
type prefixBuffer []byte

// Write implements io.Writer.
func (p *prefixBuffer) Write(b []byte) (int, error) {
	*p = append(*p, b[:min(len(b), maxOutput-len(*p))]...)
	return len(b), nil
}

// handle runs a handler, and saves what it has handled, unless the watch was stopped meanwhile.
func (e *Engine) handle(ctx context.Context, id string, w *Watch, c Change, boot system.Boot, log *slog.Logger) {
	var out prefixBuffer
	err := w.Handle(ctx, c, system.Command{Stdout: &out, Stderr: &out})
	handled := c.Seen
	switch {
	case ctx.Err() != nil:
		return
	case err != nil:
		log.Error("watch handler failed", "error", err, "output", string(out))
		if w.kind == "event" {
			return // the saved result marks the events that have been handled, so a restart passes on the others
		}
		// Without a hash, a restart runs the handler, even if the data are by then those of its last success again.
		handled = Seen{Index: e.results.last(id).Index}
	default:
		log.Debug("watch handler ran", "index", c.Index, "output", string(out))
	}
	if err := e.results.put(id, handled, boot); err != nil {
		log.Error("could not save the result of a watch; its handler may run again after a restart", "error", err)
	}
}
