package tour

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"tribune/impl/cli"
	"tribune/scenarios/cluster"
)

// An event is a user event, as an agent lists it.
type event struct {
	ID      string
	Payload []byte
}

// events fires an event at each agent. Gossip is random, so a few deliveries may wait for the next exchange of states.
func events(v *visit) {
	agents := v.dc.agents
	mark := v.mark()
	for _, agent := range agents {
		v.must("PUT /v1/event/fire/tour", mark+agent, agent)
		v.sleep(time.Second) // or the events would share packets, and be lost together
	}
	limit := v.stretch(time.Second)
	v.sleep(limit)

	missing := map[string]int{}
	count := func(agent string) error {
		listed, err := v.listEvents(agent)
		missing[agent] = len(without(agents, payloadsAfter(mark, listed)...))
		return err
	}
	v.await(agents, prompt, "a list of events", count)
	late := slices.DeleteFunc(slices.Clone(agents), func(agent string) bool { return missing[agent] == 0 })
	total := 0
	for _, agent := range late {
		total += missing[agent]
	}
	if deliveries := len(agents) * len(agents); total > 2+deliveries/20 {
		v.fail(strings.Join(late, ", "), "want nearly all of %d deliveries of events within %v; %d are missing", deliveries, limit+time.Second, total)
	}
	v.await(late, v.cluster.Plan.Scenario.Recovery.Events.Duration, "every event", func(agent string) error {
		if err := count(agent); err != nil || missing[agent] == 0 {
			return err
		}
		return fmt.Errorf("%d are missing", missing[agent])
	})
}

// payloadsAfter returns the rest of each payload that begins with a mark.
func payloadsAfter(mark string, events []event) (rests []string) {
	for _, e := range events {
		if rest, found := strings.CutPrefix(string(e.Payload), mark); found {
			rests = append(rests, rest)
		}
	}
	return rests
}

// listEvents returns the tour's events that an agent lists. None may be one that an earlier process has received.
func (v *visit) listEvents(agent string) (listed []event, err error) {
	if err := v.get(agent, "/v1/event/list?name=tour").decode(&listed); err != nil {
		return nil, err
	}
	if v.dc.listed[agent] == nil {
		v.dc.listed[agent] = map[string]int{}
	}
	process := v.cluster.World.Node(agent).Starts()
	for _, e := range listed {
		first := cmp.Or(v.dc.listed[agent][e.ID], process)
		v.dc.listed[agent][e.ID] = first
		if first != process {
			v.fail(agent, "the event %s has arrived again after a restart", e.Payload)
		}
	}
	return listed, nil
}

// forgetEvents allows old events to reach the next processes of agents, as they may after a leave or in a recovered cluster.
func (v *visit) forgetEvents(agents ...string) {
	for _, agent := range agents {
		delete(v.dc.listed, agent)
		if h := v.handlers[agent]; h != nil {
			clear(h.events)
		}
	}
}

// longestWatchBackoff is the longest pause of a watch after a failure, as in Consul.
const longestWatchBackoff = 3*time.Minute + prompt

// handlers holds the HTTP handlers of the watches that the tour has configured, by agent.
type handlers map[string]*handler

// A handler records what the watches of an agent have sent.
type handler struct {
	key      string          // the last body
	events   map[string]bool // by ID
	repeated string          // the payload of an event that it got twice
}

// watchesOf returns the watches for an agent's configuration.
func (t *Tour) watchesOf(agent string) []map[string]any {
	if t.handlers[agent] == nil {
		return nil
	}
	watch := func(kind, parameter, value string) map[string]any {
		url := fmt.Sprintf("http://%s/%s/%s", cluster.Address(touristNetwork, 1)[0], agent, kind)
		w := map[string]any{"type": kind, parameter: value, "handler_type": "http", "http_handler_config": map[string]any{"path": url}}
		if t.mayExcuse() { // a user's agents need not have a default token
			w["token"] = t.client.adminSecret
		}
		return w
	}
	return []map[string]any{watch("key", "key", "tour/handled"), watch("event", "name", "tour")}
}

func (hs handlers) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	agent, kind, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the agent has ended
	}
	h := hs[agent]
	if kind == "key" {
		h.key = string(body)
		return
	}
	var events []event
	_ = json.Unmarshal(body, &events) // after an error, the events count as missing
	for _, e := range events {
		if h.events[e.ID] {
			h.repeated = string(e.Payload)
		}
		h.events[e.ID] = true
	}
}

// watchHandlers requires that the handlers of an agent's watches run for a change of a key, and once for each event.
func watchHandlers(v *visit) {
	agent := v.dc.last()
	if v.handlers == nil {
		v.addHandler(agent)
	}
	h := v.handlers[agent]
	mark := v.mark()
	v.must("PUT /v1/kv/tour/handled", mark, v.dc.first())
	limit := prompt
	if v.after.backoff {
		limit += longestWatchBackoff
	}
	v.awaitOnce(agent, limit, "a run of the handler of a key", func() error {
		return response{status: http.StatusOK, body: h.key}.has(encode(mark))
	})

	v.sleep(time.Duration(len(v.dc.agents)+1) * time.Second) // the stop events fires its events
	var listed []event
	v.create("GET /v1/event/list?name=tour", "", agent, &listed)
	v.awaitOnce(agent, prompt, "a run of the handler for each listed event", func() error {
		if i := slices.IndexFunc(listed, func(e event) bool { return !h.events[e.ID] }); i >= 0 {
			return fmt.Errorf("it has not got %s", listed[i].Payload)
		}
		return nil
	})
	if h.repeated != "" {
		v.fail(agent, "a handler has run twice for the event %s", h.repeated)
	}
}

// addHandler starts the handlers' server, and reloads an agent with watches.
func (v *visit) addHandler(agent string) {
	v.handlers = handlers{agent: {events: map[string]bool{}}}
	v.client.node.Go(func() {
		listener, err := v.client.node.Stack().Listen(context.Background(), "tcp", ":80")
		if err == nil {
			err = http.Serve(listener, v.handlers) // until the process ends
		}
		v.fail(touristName, "serve the handlers: %v", err)
	})
	c := v.cluster.Settings(agent)
	c.Watches = slices.Concat(c.Watches, v.watchesOf(agent))
	v.must("PUT /v1/agent/reload", "", agent)
}

// remoteExec runs a command on one agent. Its exit code depends on the simulated machine, so any is right.
func remoteExec(v *visit) {
	const attempts = 3 // gossip may miss the agent
	target := v.dc.last()
	node := v.cluster.NodeName(target)
	wait := v.stretch(2 * time.Second)
	args := []string{
		"exec", "-http-addr", httpAddress(v.dc.first()), "-token", v.client.adminSecret, "-wait", wait.String(),
		"-node", "^" + regexp.QuoteMeta(node) + "$", "-shell=false", "uptime",
	}
	v.awaitOnce(target, attempts*wait, "the exit code of tribune exec", func() error {
		if output := v.client.run(args); !strings.Contains(output, node+": finished with exit code") {
			return fmt.Errorf("it printed %.200q", output)
		}
		return nil
	})
}

// run runs a command of tribune, and returns all that it has printed.
func (c *client) run(args []string) string {
	var output strings.Builder
	noSignals := func(ctx context.Context) (context.Context, func() cli.Signal) {
		return ctx, func() cli.Signal { return cli.None }
	}
	c.node.Do(func() {
		cli.Run(cli.Env{Program: "tribune", Stdout: &output, Stderr: &output, Signals: noSignals}, args)
	})
	return output.String()
}
