package workload

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	"tribune/impl/host"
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

// undisturbed returns a call to an agent that has run since then. Its machine is a client's, which has no agent.
func undisturbed(r *run, ago time.Duration) (*sentinels, localCall) {
	node := r.AddNode("sentinel")
	node.Start(func(ctx context.Context, _ host.Host, _ *slog.Logger) error {
		<-ctx.Done()
		return nil
	})
	return &sentinels{Env: r.Env}, localCall{machine: node.Name(), at: r.World.Now() - ago, process: node.Starts(), serving: true}
}

func sentinelCanaries() map[string]func(*run) {
	local := func(ago time.Duration, status int) func(*run) {
		return func(r *run) {
			s, c := undisturbed(r, ago)
			s.checkLocal(c, "GET /", status, "")
		}
	}
	return map[string]func(*run){
		"no false absence":            denyMarker("s1"),
		"local requests":              local(2*promptLimit, http.StatusOK),
		"local requests, error":       local(0, http.StatusInternalServerError),
		"local requests, no response": local(0, 0),
		"available stale reads": func(r *run) {
			s, c := undisturbed(r, 0)
			c.caughtUp = true
			s.checkReadFailure(c, "key k", s.failedRead(http.StatusInternalServerError, ""))
		},
		"available stale reads, error that no fault causes": func(r *run) {
			s := &sentinels{Env: r.Env}
			s.checkReadFailure(localCall{machine: "s1"}, "key k", s.failedRead(http.StatusBadRequest, ""))
		},
	}
}
