package neighbors

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"tribune/impl/host"
	"tribune/scenarios/workload/base"
	"tribune/sim/nemesis"
)

const (
	handlerCommand = "handle-change"
	handlerPort    = 8000

	// writePause is the least time between two writes of the key.
	writePause = 3 * time.Second
	// callTimeout is longer than the agent waits for an HTTP handler.
	callTimeout = 15 * time.Second
)

// MaxBackoff is the longest time for which a watch waits after a failed query.
const MaxBackoff = 3 * time.Minute

// handlers are those of three watches of one key: two scripts, and a URL. Each process of the agent must call each handler with
// the latest version of the key, unless such a call has succeeded in this boot (docs/agent/services.md, Events, watches and remote execution).
//
// The next version would make up for a call that the agent has left out. So it is written only when none is missing.
type handlers struct {
	*Neighbors
	scripts []*handler
	url     *handler

	writes    int
	version   uint64        // the ModifyIndex of the last acknowledged write
	writtenAt time.Duration // when that write began
}

type handler struct {
	neighbor
	succeeded uint64 // the latest version with which a call has succeeded
	boot      int    // of that call, as counted by sim.Node.Crashes
	called    uint64 // the latest version with which a process has called it
	process   int    // that process, as counted by sim.Node.Starts

	// workedAt is when the last version that it has received was written. Its watch did not back off afterwards, unless
	// there was a fault.
	workedAt time.Duration
}

func newHandlers(n *Neighbors) *handlers {
	add := func(name string) *handler {
		return &handler{neighbor: n.newNeighbor(name, slow, failing, failing, hanging)}
	}
	return &handlers{
		Neighbors: n,
		scripts:   []*handler{add("script-handler-1"), add("script-handler-2")},
		url:       add("http-handler"),
	}
}

func (hs *handlers) all() []*handler { return append(slices.Clone(hs.scripts), hs.url) }

// watches returns the watches for the agent's configuration.
func (hs *handlers) watches() []map[string]any {
	key := hs.node.Name()
	all := []map[string]any{{
		"type": "key", "key": key, "handler_type": "http",
		"http_handler_config": map[string]any{"path": "http://" + hs.address(handlerPort)},
	}}
	for _, h := range hs.scripts {
		all = append(all, map[string]any{"type": "key", "key": key, "args": []any{handlerCommand, h.name}})
	}
	return all
}

func (hs *handlers) listen() {
	hs.serve(handlerPort, func(w http.ResponseWriter, r *http.Request) {
		if !hs.call(r.Context(), hs.url, r.Body) {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
}

func (hs *handlers) runScript(ctx context.Context, c host.Command) (int, error) {
	i := slices.IndexFunc(hs.scripts, func(h *handler) bool { return h.name == c.Args[1] })
	return exitStatus(ctx, hs.call(ctx, hs.scripts[i], c.Stdin))
}

// call records a call of a handler, and reports whether it succeeds.
func (hs *handlers) call(ctx context.Context, h *handler, input io.Reader) bool {
	var key struct{ ModifyIndex uint64 } // 0 if the key does not exist
	data, err := io.ReadAll(input)
	if err != nil || json.Unmarshal(data, &key) != nil {
		return false
	}
	if process := hs.World.Node(hs.Agent).Starts(); process != h.process {
		h.process = process
		h.called = 0
	}
	h.called = max(h.called, key.ModifyIndex)
	boot := hs.World.Node(hs.Agent).Crashes()
	if !h.respond(ctx) {
		return false
	}
	h.boot = max(h.boot, boot)
	h.succeeded = max(h.succeeded, key.ModifyIndex)
	return true
}

// isCurrent reports whether the agent owes a handler no call.
func (hs *handlers) isCurrent(h *handler) bool {
	wasCalled := h.called >= hs.version && h.process == hs.World.Node(hs.Agent).Starts()
	// Releases up to 0.12.0 do not notice a reboot.
	hasRebooted := h.boot != hs.World.Node(hs.Agent).Crashes() && !hs.Plan.Scenario.Upgrades()
	return wasCalled || h.succeeded >= hs.version && !hasRebooted
}

// Step implements Party.
func (hs *handlers) Step() error {
	if hs.Cluster.Agent(hs.Agent) == nil {
		return nil // its next process must make the calls that have failed
	}
	isComplete := true
	for _, h := range hs.all() {
		switch {
		case hs.isCurrent(h):
			h.workedAt = hs.writtenAt
		case h.behaviour != hanging:
			isComplete = false
			if err := hs.checkPrompt(h); err != nil {
				return err
			}
			continue
		}
		if hs.World.Now() >= h.until {
			hs.begin(&h.neighbor, hs.nextBehaviour(&h.neighbor))
		}
	}
	if isDue := hs.World.Now() >= hs.writtenAt+writePause; isComplete && isDue || hs.mayHaveLostCall() {
		hs.write()
	}
	return nil
}

// checkPrompt returns an error if a handler that is not current is overdue. Only its own last call may delay it.
func (hs *handlers) checkPrompt(h *handler) error {
	isFreeSince := h.since + slowTime
	if h.behaviour == slow {
		isFreeSince = max(h.since, hs.writtenAt) + slowTime
	}
	waited := hs.World.Now() - max(hs.writtenAt, isFreeSince)
	if waited <= promptLimit || !hs.calmSince(h.workedAt) {
		return nil
	}
	return fmt.Errorf("%s, which is %s, has not been called %v after the write of index %d, although there was no fault; %s",
		h.name, h.behaviour, hs.World.Now()-hs.writtenAt, hs.version, hs.describe())
}

func (hs *handlers) describe() string {
	var all []*neighbor
	for _, h := range hs.all() {
		all = append(all, &h.neighbor)
	}
	return describe(all)
}

// mayHaveLostCall reports whether a call with the latest version may have failed before it reached its handler. The agent
// does not repeat that.
func (hs *handlers) mayHaveLostCall() bool {
	if hs.World.Now() < hs.writtenAt+callTimeout {
		return false
	}
	return hs.Plan.Scenario.Network.Loss > 0 || slices.ContainsFunc(hs.FaultLog().Faults, func(f nemesis.FaultRecord) bool {
		return f.Effects.Any(nemesis.DisturbsNetwork|nemesis.DelaysTimers) && base.LastedUntil(f, hs.writtenAt-callTimeout)
	})
}

// write writes the key in a transaction, which returns the index. If a failed write takes effect, it only raises that.
func (hs *handlers) write() {
	hs.writes++
	began := hs.World.Now()
	request := fmt.Sprintf(`[{"KV": {"Verb": "set", "Key": %q, "Flags": %d}}]`, hs.node.Name(), hs.writes)
	status, text := hs.requestAtLeader(http.MethodPut, "/v1/txn", request)
	var response struct {
		Results []struct{ KV struct{ ModifyIndex uint64 } }
	}
	if status == http.StatusOK && json.Unmarshal([]byte(text), &response) == nil && len(response.Results) == 1 {
		hs.version = response.Results[0].KV.ModifyIndex
		hs.writtenAt = began
	}
}

// Finish implements Party.
func (hs *handlers) Finish() (waitsFor string) {
	for _, h := range hs.all() {
		if h.behaviour != fine {
			hs.begin(&h.neighbor, fine)
		}
		if !hs.isCurrent(h) && !hs.Outdated() {
			waitsFor = fmt.Sprintf("a call of %s with index %d; the last that succeeded had index %d", h.name, hs.version, h.succeeded)
		}
	}
	if waitsFor != "" && hs.mayHaveLostCall() {
		hs.write()
	}
	return waitsFor
}
