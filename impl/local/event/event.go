// Package event implements user events: small messages that gossip delivers to all agents
// of a datacenter (Consul documentation: Events).
//
// Events are sent in Consul's format: a serf user event with a prefix before the event's name. Its
// payload is the event in msgpack, including its filters. Each agent that receives it applies the
// filters itself. An agent keeps its last 256 events in a list, in the order of arrival.
//
// # Guarantees
//
// Gossip guarantees little: events may be lost, delayed, or arrive in another order on another
// agent. This package drops an event whose ID is still in the list. Each event also has the Lamport
// time at which it was fired, so that a reader can distinguish old events from new ones.
//
// # The index of a list
//
// A list has no raft index. Its index is derived from the ID of its last event (Index), so it
// identifies the last event that a reader has seen and does not count events. It is not monotonic, so a read
// blocks only while the index equals the reader's.
//
// # Files
//
//   - event.go fires and receives events.
//   - list.go keeps and lists received events.
package event

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/go-uuid"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/limit"
)

// QueueSize is the capacity of the channel that carries events from gossip to Run.
const QueueSize = 1024

const (
	// wirePrefix is Consul's prefix for user events. It distinguishes them from other serf events, such as NewLeader.
	wirePrefix = "consul:event:"
	// NewLeader is the event with which a new leader announces itself to all agents; its payload is
	// the server's name. Consul's servers send the same event.
	NewLeader = "consul:new-leader"
	// Restored is the event with which the leader announces that it has restored a snapshot.
	Restored = "tribune:restored"
	version  = 1 // of the wire format
)

// Config holds the settings and dependencies of Events.
type Config struct {
	Node       string
	Datacenter string
	// Services lists the agent's own services, to apply the filters of events; nil: none.
	Services func() []api.AgentService
	// Restored is called when the event [Restored] arrives; it may be nil.
	Restored func()
	// Fire sends a raw event to all agents of the gossip pool, this one included.
	Fire func(name string, payload []byte) error
	// FireRemote forwards an event to a server of the request's datacenter, which calls Send; nil: no other
	// datacenters.
	FireRemote func(context.Context, api.EventFireRequest) error
	// ViaServers sends the events of this datacenter through FireRemote as well, so that a server checks
	// their token. It requires FireRemote.
	ViaServers bool
	// TokensAreChecked, if set, has the effect of ViaServers whenever it returns true.
	TokensAreChecked func() bool
	// Internal maps the names of internal events to their handlers. The agent does not list these events.
	// Run calls the handlers, which must not block.
	Internal map[string]func(api.UserEvent)
	Query    api.QueryTimes // wait times of blocking queries
	Logger   *slog.Logger
}

// Events fires events and keeps received ones.
type Events struct {
	config   Config
	list     list
	internal list // a separate list, so that internal events do not evict user events
}

// New returns an empty Events.
func New(c Config) *Events {
	return &Events{config: c, list: list{changed: make(chan struct{})}, internal: list{changed: make(chan struct{})}}
}

// EventFire sends an event to all agents of a datacenter and returns it with its ID. The error is
// fault.Internal for an event without a name, with invalid filters, or for another datacenter if
// FireRemote is nil, and fault.TooLarge for one of more than 512 bytes on the wire in total (serf's
// UserEventSizeLimit).
func (e *Events) EventFire(ctx context.Context, r api.EventFireRequest) (api.UserEvent, error) {
	ev := r.Event
	ev.Version, ev.LTime = version, 0
	remote := r.Datacenter != "" && r.Datacenter != e.config.Datacenter
	if remote && e.config.FireRemote == nil {
		return ev, fault.New(fault.Internal, "%s", fault.TextNoPath)
	}
	if err := validate(ev); err != nil {
		return ev, err
	}
	var err error
	if ev.ID, err = uuid.GenerateUUIDWithReader(rand.Reader); err != nil {
		return ev, fmt.Errorf("generate an event ID: %w", err)
	}
	if remote || e.needsServer() {
		r.Event = ev
		return ev, e.config.FireRemote(ctx, r)
	}
	return ev, Send(ev, e.config.Fire)
}

// needsServer reports whether a server must check the token of an event for this datacenter.
func (e *Events) needsServer() bool {
	c := e.config
	return c.ViaServers || c.TokensAreChecked != nil && c.TokensAreChecked()
}

// Send encodes an event whose ID is already set, and passes it to gossip; see Config.Fire.
func Send(ev api.UserEvent, fire func(name string, payload []byte) error) error {
	payload, err := encode(ev)
	if err != nil {
		return err
	}
	return fire(wirePrefix+ev.Name, payload)
}

// validate returns an error if an event has no name or has invalid filters.
func validate(ev api.UserEvent) error {
	if ev.Name == "" {
		return fault.New(fault.Internal, "User event name is missing")
	}
	if ev.TagFilter != "" && ev.ServiceFilter == "" {
		return fault.New(fault.Internal, "Cannot provide tag filter without service filter")
	}
	var patterns limit.Patterns
	for _, f := range []struct{ what, expression string }{{"node", ev.NodeFilter}, {"service", ev.ServiceFilter},
		{"tag", ev.TagFilter}} {
		if _, err := patterns.Compile(f.expression); err != nil {
			return fault.New(fault.Internal, "Invalid %s filter: %w", f.what, err)
		}
	}
	return nil
}

func encode(ev api.UserEvent) ([]byte, error) {
	var b []byte
	if err := codec.NewEncoderBytes(&b, &codec.MsgpackHandle{}).Encode(ev); err != nil {
		return nil, fmt.Errorf("encode an event: %w", err)
	}
	return b, nil
}

// decode decodes and validates a received event. Its ID must be a UUID: clients derive an index from it,
// and Consul's client may panic otherwise.
func decode(b []byte) (ev api.UserEvent, err error) {
	h := &codec.MsgpackHandle{}
	h.MaxDepth = 4 // events are flat
	if err := codec.NewDecoderBytes(b, h).Decode(&ev); err != nil {
		return ev, err
	}
	if _, err := uuid.ParseUUID(ev.ID); err != nil {
		return ev, fmt.Errorf("invalid event ID: %w", err)
	}
	if ev.Version > version {
		return ev, fmt.Errorf("unknown version %d", ev.Version)
	}
	return ev, validate(ev)
}

// Run handles events from gossip until the context ends.
func (e *Events) Run(ctx context.Context, events <-chan api.RawEvent) {
	for {
		select {
		case <-ctx.Done():
			return
		case raw := <-events:
			e.receive(raw)
		}
	}
}

func (e *Events) receive(raw api.RawEvent) {
	if raw.Name == NewLeader {
		e.config.Logger.Info("New leader elected", "payload", string(raw.Payload))
		return
	}
	if raw.Name == Restored && e.config.Restored != nil {
		e.config.Restored()
	}
	if !strings.HasPrefix(raw.Name, wirePrefix) {
		return
	}
	ev, err := decode(raw.Payload)
	if err != nil {
		e.config.Logger.Warn("dropping an invalid event", "event", raw.Name, "error", err)
		return
	}
	ev.LTime = raw.LTime
	handler := e.config.Internal[ev.Name]
	target := &e.list
	if handler != nil {
		target = &e.internal
	}
	if !e.matchesFilters(ev) || !target.add(ev) {
		return
	}
	e.config.Logger.Debug("new event", "event_name", ev.Name, "event_id", ev.ID)
	if handler != nil {
		handler(ev)
	}
}

// matchesFilters reports whether this agent matches an event's filters.
func (e *Events) matchesFilters(ev api.UserEvent) bool {
	if !matches(ev.NodeFilter, e.config.Node) {
		return false
	}
	if ev.ServiceFilter == "" {
		return true
	}
	if e.config.Services == nil {
		return false
	}
	return slices.ContainsFunc(e.config.Services(), func(s api.AgentService) bool {
		return matches(ev.ServiceFilter, s.Service) &&
			(ev.TagFilter == "" || slices.ContainsFunc(s.Tags, func(tag string) bool {
				return matches(ev.TagFilter, tag)
			}))
	})
}

// matches reports whether a valid regular expression matches a text; an empty one matches every text.
func matches(expression, text string) bool {
	return expression == "" || regexp.MustCompile(expression).MatchString(text)
}
