package workload

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"time"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/host"
	"tribune/linearizability"
	"tribune/scenarios/cluster"
	"tribune/scenarios/cluster/machine"
	"tribune/sim"
	"tribune/sim/nemesis"
)

func watchCanaries() map[string]func(*run) {
	return map[string]func(*run){
		"wake-up": func(r *run) { r.watchKey("", idleServer{write: put("x")}) },
		"wake-up, of a CAS": func(r *run) {
			r.watchKey("old",
				idleServer{write: writeOp("x", linearizability.CAS, true)})
		},
		"wake-up, of a delete": func(r *run) {
			r.watchKey("old",
				idleServer{write: writeOp("x", linearizability.Delete, false)})
		},
		"wake-up, of a delete-cas": func(r *run) {
			r.watchKey("old",
				idleServer{write: writeOp("x", linearizability.DeleteCAS, true)})
		},
		"wake-up, of a prefix": func(r *run) { r.watchPrefix(false, idleServer{write: put("k12")}) },
		"wake-up, of a delete in a prefix": func(r *run) {
			r.watchPrefix(false,
				idleServer{write: writeOp("k1", linearizability.Delete, false)})
		},
		"one result per index": func(r *run) {
			p := &prefixWatcher{watcher: r.blockingClient(), lastSource: "consistent"}
			p.observe(7, "a=1@7")
			p.observe(7, "a=1@7 b=1@7")
		},
		"one result per index, of a key": func(r *run) {
			k := &keyWatcher{watcher: r.blockingClient(), key: "x"}
			k.observe(7, "old")
			k.observe(7, "new")
		},
		"monotonic index, of a prefix": func(r *run) {
			p := &prefixWatcher{watcher: r.blockingClient(), lastSource: "consistent"}
			p.observe(7, "a=1@7")
			p.observe(6, "a=1@7")
		},
		"blocking queries end": func(r *run) {
			r.watches.prefixes.all = []*prefixWatcher{{watcher: r.blockingClient()}}
			r.watches.checkQueriesEnd()
		},
		"watch of checks": func(r *run) {
			m := r.Machines.ByAgent["a1"]
			m.JobUp = false
			m.Changed[machine.Job] = r.World.Now() - longAgo
			r.watches.health.all = []*healthWatcher{{watcher: r.blockingClient(), agent: "a1", hasResponse: true}}
			r.watches.health.checkTimely(r.World.Now())
		},
		"watch of checks, without a response": func(r *run) {
			r.watches.health.all = []*healthWatcher{{watcher: r.blockingClient(), agent: "a1"}}
			r.watches.health.checkTimely(r.World.Now())
			if ok, _ := r.watches.health.settled(); ok {
				panic("a watcher without a response counts as settled")
			}
		},
	}
}

func watchControls() map[string]func(*run) {
	return map[string]func(*run){
		"delete that found nothing": func(r *run) {
			r.watchKey("",
				idleServer{write: writeOp("x", linearizability.Delete, false)})
		},
		"delete-cas that was refused": func(r *run) {
			r.watchKey("old",
				idleServer{write: writeOp("x", linearizability.DeleteCAS, false)})
		},
		"write of another key":     func(r *run) { r.watchKey("old", idleServer{write: put("y")}) },
		"write outside the prefix": func(r *run) { r.watchPrefix(false, idleServer{write: put("k2")}) },
		"delete of a missing key in the prefix": func(r *run) {
			r.watchPrefix(false,
				idleServer{write: writeOp("k12", linearizability.Delete, false)})
		},
		"list of a server that is behind": func(r *run) { r.watchPrefix(true, idleServer{write: put("k12")}) },
		"query of a server that was paused": func(r *run) {
			n := r.World.Node("s2")
			n.Start(func(ctx context.Context, _ host.Host, _ *slog.Logger) error { <-ctx.Done(); return nil })
			r.watchKey("", idleServer{write: put("x"), onQuery: func() {
				r.Cluster.Nemesis.Inject(nemesis.Injection{Fault: nemesis.Fault{Kind: "pause"}, For: second, Hits: []string{"s2"}})
			}})
			n.Kill()
		},
		"delayed response of a server with a fast clock": func(r *run) {
			r.Plan.Scenario.Clocks.Rates = []float64{1, 2}
			r.watchKey("", idleServer{write: put("x"), writeDelay: second})
		},
		"health watcher of a renamed machine": func(r *run) {
			const agent = "a2" // the controls share a world, and the others expect the name a1
			r.World.AddNode(sim.NodeConfig{Name: agent, Addrs: cluster.Address(5, 2)}).Rename()
			failed := map[string]time.Duration{machine.Job: r.World.Now() - longAgo}
			r.Machines.ByAgent[agent] = &machine.Machine{Agent: agent, Changed: failed}
			h := &healthWatcher{watcher: r.blockingClient(), agent: agent}
			h.APIs = []*capi.Client{clientOf(criticalNode("a2-v2"))}
			if err := h.iterate(context.Background()); err != nil {
				panic(err)
			}
			r.watches.health.all = []*healthWatcher{h}
			r.watches.health.checkTimely(r.World.Now())
		},
		"query that succeeds after one timeout": func(r *run) {
			c := r.blockingClient()
			r.watches.keys.all = []*keyWatcher{{watcher: c}}
			go func() {
				time.Sleep(r.QueryTimeout(c.wait) + c.wait) // the first query times out, and the second returns
				c.lastResponse = r.World.Now()
			}()
			r.watches.checkQueriesEnd()
		},
	}
}

// criticalNode is a server in whose catalog only the node of this name has a critical check.
type criticalNode string

func (n criticalNode) RoundTrip(r *http.Request) (*http.Response, error) {
	checks := "[]"
	if strings.Contains(r.URL.Query().Get("filter"), fmt.Sprintf("Node == %q", n)) {
		checks = `[{"Status": "critical"}]`
	}
	header := http.Header{"X-Consul-Index": {"7"}, "X-Consul-Lastcontact": {"0"}}
	return &http.Response{StatusCode: http.StatusOK, Header: header, Body: io.NopCloser(strings.NewReader(checks))}, nil
}

// blockingClient returns a client that sends blocking queries.
func (r *run) blockingClient() *watcher {
	return &watcher{Client: r.client(), wait: watchWait, lastResponse: r.World.Now()}
}

func put(key string) linearizability.Op { return writeOp(key, linearizability.Put, false) }

func writeOp(key string, kind linearizability.Kind, done bool) linearizability.Op {
	return linearizability.Op{Key: key, Kind: kind, Outcome: linearizability.OK, Done: done}
}

// watchKey sends one blocking query to server, from a watcher that last saw value for the key "x".
func (r *run) watchKey(value string, server idleServer) {
	k := &keyWatcher{watcher: r.blockingClient(), key: "x", index: 7, value: value}
	k.APIs = []*capi.Client{server.client(r, k.key, value)}
	if err := k.iterate(context.Background()); err != nil {
		panic(err)
	}
	if k.lastResponse != r.World.Now() || k.index != 7 || k.value != value {
		panic(fmt.Sprintf("the response was not recorded: %+v", k))
	}
}

// watchPrefix sends one blocking query to server, from a prefix watcher that last saw only the key "k1".
func (r *run) watchPrefix(stale bool, server idleServer) {
	p := &prefixWatcher{watcher: r.blockingClient(), stale: stale, index: 7, list: "k1=old@7 "}
	p.Endpoints = []string{"s3"}
	p.APIs = []*capi.Client{server.client(r, "k1", "old")}
	p.lastSource = p.source()
	if err := p.iterate(context.Background()); err != nil {
		panic(err)
	}
	if p.lastResponse != r.World.Now() || p.lastSource == "" {
		panic(fmt.Sprintf("the response was not recorded: %+v", p))
	}
}

// idleServer lets a query wait until its wait expires, and responds that nothing has changed.
type idleServer struct {
	run        *run
	key, value string
	write      linearizability.Op // happens while the query waits
	writeDelay time.Duration      // delay from the start of the query to the write
	onQuery    func()             // if not nil, is called when the query arrives
}

// client returns a client of the server. On the server, key holds "old", or does not exist if value is "".
func (s idleServer) client(r *run, key, value string) *capi.Client {
	s.run = r
	s.key = key
	s.value = value
	return clientOf(s)
}

func (s idleServer) RoundTrip(*http.Request) (*http.Response, error) {
	if s.onQuery != nil {
		s.onQuery()
	}
	o := s.write
	o.Call = s.run.World.Now() + s.writeDelay + 1
	o.Return = o.Call + 1
	s.run.History = append(s.run.History, o)
	time.Sleep(watchWait)
	status, text := http.StatusOK, fmt.Sprintf(`[{"Key": %q, "Value": "b2xk", "ModifyIndex": 7}]`, s.key)
	if s.value == "" {
		status = http.StatusNotFound
		text = ""
	}
	header := http.Header{"X-Consul-Index": {"7"}, "X-Consul-Lastcontact": {"0"}, "X-Consul-Knownleader": {"true"}}
	return &http.Response{StatusCode: status, Header: header, Body: io.NopCloser(strings.NewReader(text))}, nil
}
