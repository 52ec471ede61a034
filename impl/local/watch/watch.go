// Package watch runs a handler when it sees a change of a key, the keys under a prefix, the nodes, the
// services, the instances of one service, checks, or events (Consul documentation: Watches). A
// handler is a command, which gets the current state as JSON on its standard input, or an HTTP
// request with the same body. For events, it gets only those that it has not handled yet. The index of the state is in
// CONSUL_INDEX or X-Consul-Index. HTTP handlers respect HTTP_PROXY, HTTPS_PROXY and NO_PROXY.
//
// The watch plans of Consul's official client (package consul/api/watch) read the state with blocking
// queries through an agent's HTTP API. Configured watches use the agent's own API, whatever CONSUL_HTTP_SSL and
// similar variables say; the watch command can connect to any agent. Both go through Query.Follow.
//
// # When a handler runs
//
// A handler runs for the first state, and then whenever the state differs from the one it last received. A plan
// forgets that state after an error or a restart, so Follow compares hashes itself, and an Engine
// persists them in a file. If a handler has failed or was interrupted, it runs again after a restart. After a reboot, and in a new
// container, all handlers but those of events run again; see system.Boot.
//
// Unlike in Consul, a handler also receives the index of its previous state (CONSUL_PREVIOUS_INDEX,
// X-Consul-Previous-Index), from which it can detect that it may have missed a change.
//
//   - watch.go parses and runs queries.
//   - handler.go runs handlers.
//   - engine.go runs the watches of an agent; results.go keeps their last results.
package watch

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"

	capi "github.com/hashicorp/consul/api"
	plans "github.com/hashicorp/consul/api/watch"

	"tribune/impl/base/logging"
)

// Query selects the watched data.
type Query struct {
	params            map[string]any // for plans.Parse, which consumes a copy
	kind              string
	datacenter, token string
}

// ParseQuery reads a query: "type", the settings of that type, and "datacenter" and "token", in the
// spelling of Consul's configuration.
func ParseQuery(params map[string]any) (*Query, error) {
	plan, err := plans.Parse(maps.Clone(params))
	if err != nil {
		return nil, err
	}
	return &Query{params: maps.Clone(params), kind: plan.Type, datacenter: plan.Datacenter, token: plan.Token}, nil
}

// Seen identifies a result, to detect changes.
type Seen struct {
	Index uint64 // X-Consul-Index; 0 for a type without one
	Hash  string // SHA-256 of the result in hex; "": no result yet
}

// Change is the input of a handler.
type Change struct {
	Seen
	Previous uint64 // Index of the last handled result; 0 if there is no such result
	Data     []byte // JSON, with a newline at the end
}

// Follow calls handle with the current result, unless it equals last, and then at each change it sees. It runs
// until ctx is canceled or handle fails, and returns handle's error. Failed requests to the agent in c are
// logged and retried, with a backoff that grows from 5 s to 3 minutes.
func (q *Query) Follow(ctx context.Context, c capi.Config, last Seen, log *slog.Logger,
	handle func(Change) error) error {
	plan, err := plans.Parse(maps.Clone(q.params))
	if err != nil {
		return err
	}
	if q.datacenter != "" {
		c.Datacenter = q.datacenter
	}
	if q.token != "" {
		c.Token = q.token
	}
	client, err := capi.NewClient(&c)
	if err != nil {
		return err
	}
	stop := context.AfterFunc(ctx, plan.Stop)
	defer stop()
	var handleErr error
	plan.HybridHandler = func(param plans.BlockingParamVal, result any) {
		change, changed, err := q.change(client, last, param, result)
		if err == nil && changed && ctx.Err() == nil {
			err = handle(change)
		}
		if err != nil {
			handleErr = err
			plan.Stop()
		}
		if changed {
			last = change.Seen
		}
	}
	return errors.Join(plan.RunWithClientAndHclog(client, logging.HCLog(log)), handleErr)
}

// change turns a plan's result into a Change; changed is false if nothing changed.
func (q *Query) change(client *capi.Client, last Seen, param plans.BlockingParamVal,
	result any) (change Change, changed bool, err error) {
	if events, ok := result.([]*capi.UserEvent); ok {
		events = unhandledEvents(client, last, events)
		if len(events) == 0 && last.Hash != "" {
			return change, false, nil // no new event: a restarted agent has an empty list
		}
		result = events
	}
	data, err := json.Marshal(result)
	if err != nil {
		return change, false, fmt.Errorf("encode the result: %w", err)
	}
	hash := sha256.Sum256(data)
	change = Change{Seen: Seen{Hash: hex.EncodeToString(hash[:])}, Previous: last.Index, Data: append(data, '\n')}
	if index, ok := param.(plans.WaitIndexVal); ok {
		change.Index = uint64(index)
	}
	return change, change.Hash != last.Hash, nil
}

// unhandledEvents returns the events that follow the last handled event, whose ID hashes to last.Index,
// or all events if it is not among them. A running plan filters events this way itself, but a new plan returns the
// whole list.
func unhandledEvents(client *capi.Client, last Seen, events []*capi.UserEvent) []*capi.UserEvent {
	for i, e := range events {
		if client.Event().IDToIndex(e.ID) == last.Index {
			return events[i+1:]
		}
	}
	return events
}
