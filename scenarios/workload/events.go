package workload

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/impl/host"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

var eventSendersGroup = Group{
	Key: spec.EventSenders, Nodes: "e", Most: 2,
	Does: "fire user events on any agent of the first datacenter",
}

const (
	eventName   = "deploy"
	sendEvery   = 2 * time.Second
	listEvery   = 3 * time.Second
	maxListed   = 20 // agents in one round of the listener
	finalEvents = 3  // how many events, sent during Settle, must reach every agent of the first datacenter

	eventsSaved = 2048 // how many events an agent remembers across a restart
	// An agent saves an event within a second and a write. One that has listed it listingsUntilSaved times has had that time,
	// even if it was paused between two listings, unless its disk is slower than slowestDisk.
	listingsUntilSaved = 3
	slowestDisk        = 100 * time.Millisecond
)

// events is the workload of clients that send user events through agents, and of a listener that polls the agents'
// event lists.
type events struct {
	*base.Env
	senders  []*sim.Node
	listener *sim.Node

	settling     bool                       // Settle has begun
	final        []string                   // payloads of the first finalEvents events sent while settling
	received     map[string]map[string]bool // by agent: the payloads that it last listed
	incarnations map[string]int             // by agent: the incarnation that listed them

	sent     int                     // events that the senders have tried to fire
	listings map[agentEvent]listings // by processes of the current release
}

func newEvents(s *base.Env) Workload {
	e := &events{Env: s, received: map[string]map[string]bool{}, incarnations: map[string]int{}}
	e.listings = map[agentEvent]listings{}
	if s.Plan.Scenario.Workload.Groups[eventSendersGroup.Key] > 0 {
		e.listener = s.AddNode("listener")
		e.senders = s.AddGroup(eventSendersGroup)
	}
	return e
}

// Start implements Workload.
func (e *events) Start() []*sim.Node {
	if len(e.senders) > 0 {
		e.listener.Start(e.listen)
	}
	for i, n := range e.senders {
		n.Start(e.send(3000+i, n.Name()))
	}
	return nil
}

// Settle implements Workload.
func (e *events) Settle(r *verdict.Recovered) {
	if len(e.senders) == 0 {
		return
	}
	e.settling = true
	r.Events = e.Cluster.Until(e.Plan.Scenario.Recovery.Events.Duration, e.settled)
	e.Cluster.StopClients(e.senders)
}

// Report implements Workload.
func (e *events) Report(*verdict.Result) { e.Cluster.CheckRunning("listener") }

// send returns a program that sends events, each through a random agent.
func (e *events) send(number int, name string) sim.Program {
	return func(ctx context.Context, h host.Host, _ *slog.Logger) error {
		members := e.Plan.MemberNames()
		c, err := e.NewClientOf(members, number, name, h.Network(), e.Cluster.Timeout())
		if err != nil {
			return err
		}
		for n := 1; ; n++ {
			c.Pause(ctx, sendEvery)
			if ctx.Err() != nil {
				return nil
			}
			agentIndex := c.Rand.IntN(len(members))
			payload := fmt.Sprintf("%s-%d", name, n)
			settling := e.settling
			e.sent++
			_, _, err := c.APIs[agentIndex].Event().Fire(&api.UserEvent{Name: eventName, Payload: []byte(payload)},
				(&api.WriteOptions{}).WithContext(ctx))
			e.World.Recordf(trace.Op, name, members[agentIndex], "event %s: %v", payload, err)
			if settling && err == nil && len(e.final) < finalEvents {
				e.final = append(e.final, payload)
			}
		}
	}
}

// listen is the program of the listener.
func (e *events) listen(ctx context.Context, h host.Host, _ *slog.Logger) error {
	members := e.Plan.MemberNames()
	c, err := e.NewClientOf(members, 3999, "listener", h.Network(), e.Cluster.Timeout())
	if err != nil {
		return err
	}
	for round := 0; ; round++ {
		for agentIndex, member := range members {
			if !e.due(agentIndex, round) {
				continue
			}
			incarnation := e.World.Node(member).Starts()
			events, _, err := c.APIs[agentIndex].Event().List("", (&api.QueryOptions{}).WithContext(ctx))
			if err != nil || incarnation != e.World.Node(member).Starts() {
				continue
			}
			if len(events) == 0 && e.Plan.Scenario.HasACLs() {
				continue // if the agent cannot resolve the token, acl.down_policy may hide all events
			}
			e.recordEvents(member, incarnation, events)
			if e.remembersEvents(member) {
				e.checkOldEvents(member, incarnation, events)
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(listEvery):
		}
	}
}

// due reports whether the listener asks a member in a round. The members of a large cluster take turns, except for
// those whose last list lacks one of the final events.
func (e *events) due(index, round int) bool {
	members := e.Plan.MemberNames()
	if len(e.final) == finalEvents && e.missingOn(members[index]) != "" {
		return true
	}
	turns := (len(members) + maxListed - 1) / maxListed
	return index%turns == round%turns
}

// missingOn returns a final event that is not in the last list of a member, or "".
func (e *events) missingOn(member string) string {
	for _, payload := range e.final {
		if !e.received[member][payload] {
			return payload
		}
	}
	return ""
}

// recordEvents records an agent's list of events, and checks the invariant "each event once".
func (e *events) recordEvents(member string, incarnation int, events []*api.UserEvent) {
	listed := map[string]bool{}
	for _, event := range events {
		payload := string(event.Payload)
		if listed[payload] {
			invariant.EachEventOnce.Violate(e.World,
				"%s, process %d, lists the event %s twice", member, incarnation, payload)
		}
		listed[payload] = true
	}
	if e.incarnations[member] == incarnation && len(events) < base.EventsKept {
		for _, payload := range slices.Sorted(maps.Keys(e.received[member])) {
			if !listed[payload] {
				invariant.EachEventOnce.Violate(e.World, "%s, process %d, does not list the event %s any more", member,
					incarnation, payload)
			}
		}
	}
	e.received[member] = listed
	e.incarnations[member] = incarnation
	e.World.Recordf(trace.Op, "listener", member, "%d events", len(listed))
}

// An agentEvent is an event, by its ID, at one agent.
type agentEvent struct{ agent, id string }

// listings counts how often one process has listed an event.
type listings struct{ incarnation, count int }

// remembersEvents reports whether an agent must keep old events from arriving again (docs/reference/agent.md, "Gossip of
// events"). Earlier releases do not, and an agent needs a working disk for it.
func (e *events) remembersEvents(member string) bool {
	const losesFile = nemesis.DelaysDisk | nemesis.FailsDisk | nemesis.LosesDisk | nemesis.DeniesDescriptors
	disk := e.Plan.Scenario.Disk
	diskWorks := disk.Sync.Duration+disk.Write.Duration <= slowestDisk && !e.Cluster.Affected(losesFile, 0, member)
	isCurrent := e.Cluster.Agent(member) != nil
	return isCurrent && diskWorks && e.sent <= eventsSaved
}

// checkOldEvents checks the invariant "each event once" across restarts.
func (e *events) checkOldEvents(member string, incarnation int, events []*api.UserEvent) {
	for _, event := range events {
		key := agentEvent{member, event.ID}
		l := e.listings[key]
		switch {
		case l.incarnation == incarnation:
			l.count++
		case l.count >= listingsUntilSaved:
			invariant.EachEventOnce.Violate(e.World, "%s, process %d, lists the event %s, which process %d had received",
				member, incarnation, event.Payload, l.incarnation)
			fallthrough
		default:
			l = listings{incarnation: incarnation, count: 1}
		}
		e.listings[key] = l
	}
}

// settled reports whether the final events have been sent, and every agent of the first datacenter lists them.
func (e *events) settled() (bool, string) {
	if len(e.final) < finalEvents {
		return false, fmt.Sprintf("only %d of the %d final events could be sent", len(e.final), finalEvents)
	}
	for _, member := range e.Plan.MemberNames() {
		if payload := e.missingOn(member); payload != "" {
			return false, fmt.Sprintf("the last event list received from %s lacks the event %s", member, payload)
		}
	}
	return true, ""
}
