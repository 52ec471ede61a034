package workload

import (
	"context"
	"log/slog"
	"net/http"
	"testing"
	"time"

	"tribune/impl/host"
	"tribune/scenarios/cluster"
	"tribune/sim"
)

// denyMarker lets a machine deny a marker that only s1 has held.
func denyMarker(machine string) func(*run) {
	return func(r *run) {
		s := newSentinels(r.Env).(*sentinels)
		s.markers = []marker{{"marker-1", 7}}
		s.held["s1"].index = 7
		s.readMarker(machine, markerRead{"key", func(string, string) readResult { return readResult{denied: true} }})
	}
}

// undisturbed passes to check a call to a process that has run since then.
func undisturbed(r *run, ago time.Duration, check func(*sentinels, localCall)) {
	node := r.World.Node("sentinel") // the canaries share a world
	if node == nil {
		node = r.World.AddNode(sim.NodeConfig{Name: "sentinel", Addrs: cluster.Address(250, 1)})
	}
	node.Start(func(ctx context.Context, _ host.Host, _ *slog.Logger) error {
		<-ctx.Done()
		return nil
	})
	defer node.Wait()
	defer node.Kill()
	check(&sentinels{Env: r.Env}, localCall{machine: node.Name(), at: r.World.Now() - ago, process: node.Starts(), serving: true})
}

func sentinelCanaries() map[string]func(*run) {
	local := func(ago time.Duration, status int) func(*run) {
		return func(r *run) {
			undisturbed(r, ago, func(s *sentinels, c localCall) { s.checkLocal(c, "GET /", status, "") })
		}
	}
	return map[string]func(*run){
		"no false absence":            denyMarker("s1"),
		"local requests":              local(2*promptLimit, http.StatusOK),
		"local requests, error":       local(0, http.StatusInternalServerError),
		"local requests, no response": local(0, 0),
		"writes in an orderly change": func(r *run) {
			(&sentinels{Env: r.Env}).checkBystander("a1", r.World.Now(), http.StatusInternalServerError, "")
		},
		"available stale reads": func(r *run) {
			undisturbed(r, 0, func(s *sentinels, c localCall) {
				c.caughtUp = true
				s.checkReadFailure(c, "key k", s.failedRead(http.StatusInternalServerError, ""))
			})
		},
		"available stale reads, error that no fault causes": func(r *run) {
			s := &sentinels{Env: r.Env}
			s.checkReadFailure(localCall{machine: "s1"}, "key k", s.failedRead(http.StatusBadRequest, ""))
		},
	}
}

func TestLocalLimit(t *testing.T) {
	const sec = time.Second
	for _, c := range []struct {
		name, request string
		pushes        []time.Duration // the call is at 0
		want          time.Duration
	}{
		{"silent servers", "PUT /", []time.Duration{-sec}, 3 * sec},
		{"servers that respond for 2 s", "PUT /", []time.Duration{sec, 2 * sec}, 5 * sec},
		{"servers that respond after a silence", "PUT /", []time.Duration{8 * sec}, 3 * sec},
		{"servers that keep responding", "PUT /", []time.Duration{3 * sec, 6 * sec, 9 * sec, 12 * sec}, 12 * sec},
		{"a read pushes nothing", "GET /", []time.Duration{2 * sec}, 3 * sec},
	} {
		s := &sentinels{pushes: map[string][]time.Duration{"a1": c.pushes}}
		if got := s.localLimit(localCall{machine: "a1"}, c.request); got != c.want {
			t.Errorf("%s: localLimit(%q) = %v, want %v", c.name, c.request, got, c.want)
		}
	}
}
