package deployments

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"io"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"tribune/netmodel"
	"tribune/sim"
)

// A cell is one run.
type cell struct {
	Layout layout
	Steps  []step
	Seed   uint64
	Logs   bool // adds the agents' logs to the result
	// IsEarlier is set if the agent is that of another revision, which may be unable to compare the servers.
	IsEarlier bool
}

// A step is an event with its target.
type step struct {
	Event  string
	Target target
	Delay  time.Duration // from the start of the first step
}

func (c cell) name() string {
	var steps []string
	for _, s := range c.Steps {
		if s.Delay > 0 {
			steps = append(steps, s.Delay.String())
		}
		steps = append(steps, fmt.Sprintf("%s:%s", s.Event, s.Target))
	}
	return fmt.Sprintf("%s/%s/%s", c.Layout.Formation, c.Layout.Discovery, strings.Join(steps, ","))
}

const (
	// calmTime is for harm that takes its time: it is longer than retry_interval, and than any grace period of an agent.
	calmTime = 40 * time.Second
	// settleTime is what "in the end" means.
	settleTime = 150 * time.Second
)

// runCell is the launch.Main of a cell.
func runCell(in []byte, out io.Writer) {
	var c cell
	must(json.Unmarshal(in, &c))
	h := fnv.New64a()
	fmt.Fprint(h, c.name(), c.Seed)
	lan := netmodel.Link{Latency: netmodel.Constant(200 * time.Microsecond), Loss: netmodel.Bernoulli(0)}
	options := sim.Options{Seed: h.Sum64(), Model: netmodel.Uniform{Called: "lan", Each: lan}, Pulse: time.Second}
	must(sim.Run(options, func(w *sim.World) {
		s := &site{layout: c.Layout, world: w}
		s.logsAgents = c.Logs
		operator := w.AddNode(sim.NodeConfig{Name: "operator", Addrs: []netip.Addr{netip.MustParseAddr("10.0.0.254")}})
		operator.Boot()
		if !operator.Do(func() { s.play(c) }) {
			panic(operator.Err())
		}
		must(json.NewEncoder(out).Encode(s.result))
		os.Exit(0) // ends the agents and the observer
	}))
}

// play deploys the layout, lets the events happen, and judges the end.
func (s *site) play(c cell) {
	steps := c.Steps
	needsBackup := func(s step) bool { return eventNamed(s.Event).needsBackup }
	s.deploy(slices.ContainsFunc(steps, needsBackup))
	if !s.await(settleTime, s.isWell) {
		s.violate(noLockout, "the site does not form: %q", append(s.flaws(), s.unmet()...))
		return
	}
	time.Sleep(2 * beatInterval) // so that each server has some keys
	if s.restartsOnlyServer(steps) {
		s.bindSession(s.servers[0])
		defer s.checkBoundSession(s.servers[0])
	}
	var happening sync.WaitGroup
	for _, step := range steps {
		happening.Go(func() {
			time.Sleep(step.Delay)
			s.perform(eventNamed(step.Event), step.Target)
		})
	}
	happening.Wait()
	if len(steps) == 1 {
		s.checkHappened(steps[0])
	}

	time.Sleep(calmTime / 2)
	for _, m := range s.servers {
		s.checkReturn(m) // now, since the join of the client agent that restarts would bring a seed back
	}

	// A client agent must come to the same result without what it knew while it ran.
	last := s.clients[len(s.clients)-1]
	if len(last.settings.RetryJoin) > 0 {
		last.stop()
	} else {
		last.kill() // after a leave it would wait for a join
	}
	last.start()
	time.Sleep(calmTime)

	var unmet []string
	s.await(settleTime, func() bool {
		unmet = s.unmet()
		return len(unmet) == 0
	})
	s.result.Violations = append(s.result.Violations, unmet...)
	s.result.Flaws = s.flaws()
	s.result.AwaitsRecovery = s.awaitsRecovery()
	for _, m := range s.machines {
		s.checkRuns(m)
	}
	if slices.ContainsFunc(steps, needsBackup) && !c.IsEarlier {
		s.checkReports()
	}
}

func (s *site) isWell() bool { return len(s.flaws()) == 0 && len(s.unmet()) == 0 }
