package evaluate

import (
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"

	"tribune/impl/gossip"
	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/simnet"
)

// dissemination is an experiment that measures how serf's user events spread through a pool.
type dissemination struct {
	members    int
	loss       float64 // packet loss rate
	failed     float64 // fraction of members that are killed just before the events
	relayed    bool    // events are relayed by memberlist, without serf
	noProbes   bool    // without a failure detector, and so without suspect messages; only if relayed
	doubleMult bool    // RetransmitMult is doubled; only if not relayed
	tribune    bool    // members also run the agent's gossip.Spreader
}

func (d dissemination) name() string {
	name := fmt.Sprintf("%d members", d.members)
	if d.loss > 0 {
		name += fmt.Sprintf(", %.0f %% loss", d.loss*100)
	}
	if d.failed > 0 {
		name += fmt.Sprintf(", %.0f %% dead", d.failed*100)
	}
	if d.relayed {
		name += ", without serf"
	}
	if d.noProbes {
		name += " and probes"
	}
	if d.doubleMult {
		name += fmt.Sprintf(", retransmit mult %d", d.multiplier())
	}
	if d.tribune {
		name += ", Tribune"
	}
	return name
}

// multiplier returns memberlist's RetransmitMult.
func (d dissemination) multiplier() int {
	if d.doubleMult {
		return 2 * retransmitMult
	}
	return retransmitMult
}

// dead returns the number of members that die.
func (d dissemination) dead() int { return int(d.failed * float64(d.members)) }

// addLoss makes the network lose packets at the given rate from now on.
func addLoss(w *sim.World, rate float64) {
	if rate > 0 {
		w.Net().Add(simnet.Lose("loss", nil, netmodel.Bernoulli(rate)))
	}
}

const (
	eventCount = 10
	eventSize  = 200                    // bytes in a packet: an agent's event with 90 bytes of name and payload
	eventPause = time.Second            // minimum time between two events
	eventWait  = 3 * time.Second        // additional wait after the last event
	gridStep   = 100 * time.Millisecond // sampling interval of the curve of members reached over time
	gridSteps  = 30
)

// arrivals are the times at which members received events.
type arrivals struct {
	mu    sync.Mutex
	times map[string]map[string]time.Duration // by event and member
}

func (a *arrivals) add(event, member string, at time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.times[event] == nil {
		a.times[event] = map[string]time.Duration{}
	}
	a.times[event][member] = at
}

// pool starts the members.
func (d dissemination) pool(w *sim.World, received *arrivals) (pool, error) {
	if d.relayed {
		return d.relayPool(w, received)
	}
	return newPool(w, d.members, func(m *member, name string) (err error) {
		c := serf.DefaultConfig()
		c.NodeName = name
		c.Tags = m.tags()
		c.MemberlistConfig = m.lanConfig(name)
		c.MemberlistConfig.RetransmitMult = d.multiplier()
		c.Logger = c.MemberlistConfig.Logger
		events := make(chan serf.Event, 1024)
		c.EventCh = events
		if m.serf, err = serf.Create(c); err != nil {
			return err
		}
		onEvent := d.eventHandler(w, m, c.MemberlistConfig, received)
		go func() {
			for e := range events {
				if e, ok := e.(serf.UserEvent); ok {
					onEvent(e.Name)
				}
			}
		}()
		return nil
	})
}

// eventHandler returns the function that a member calls for each new event. If the case is Tribune's, it also starts the
// member's Spreader, which ends with the member's process.
func (d dissemination) eventHandler(w *sim.World, m *member, c *memberlist.Config, received *arrivals) func(string) {
	record := func(event string) { received.add(event, c.Name, w.Now()) }
	if !d.tribune {
		return record
	}
	spreader := gossip.NewSpreader(c, m.transport)
	go spreader.Run(nil, m.members)
	return func(event string) {
		spreader.Wake()
		record(event)
	}
}

// run implements Case.Run.
func (d dissemination) run(w *sim.World) (Series, error) {
	received := &arrivals{times: map[string]map[string]time.Duration{}}
	p, err := d.pool(w, received)
	if err != nil {
		return nil, err
	}
	addLoss(w, d.loss)
	r := w.Stream("dissemination")
	for _, i := range r.Perm(d.members)[:d.dead()] {
		p[i].node.Kill()
	}
	alive := slices.DeleteFunc(slices.Clone(p), func(m *member) bool { return !m.node.Running() })
	firedAt := map[string]time.Duration{}
	before := packets(p)
	started := w.Now()
	for k := range eventCount {
		name, from := fmt.Sprintf("e%d", k), alive[r.IntN(len(alive))]
		firedAt[name] = w.Now()
		result := make(chan error, 1)
		from.node.Go(func() { result <- from.fire(name) })
		if err := <-result; err != nil {
			return nil, err
		}
		time.Sleep(eventPause + time.Duration(r.Int64N(int64(gridStep*2)))) // avoids synchronizing with gossip
	}
	packetRate := float64(packets(p)-before) / float64(len(alive)) / (w.Now() - started).Seconds()
	time.Sleep(eventWait)
	s := received.series(firedAt, len(alive))
	s["packets"] = []float64{packetRate}
	return s, nil
}

// packets counts the packets that all members have sent.
func packets(p pool) (n int) {
	for _, m := range p {
		m.transport.mu.Lock()
		n += m.transport.sent
		m.transport.mu.Unlock()
	}
	return n
}

// targetFractions returns, by series name, the fractions of the members at which an event's delay is measured.
func targetFractions() map[string]float64 {
	return map[string]float64{"50": .5, "99": .99, "99.99": .9999}
}

// series summarizes the events that were fired.
func (a *arrivals) series(firedAt map[string]time.Duration, alive int) Series {
	a.mu.Lock()
	defer a.mu.Unlock()
	var events [][]float64
	for k := range len(firedAt) {
		event := fmt.Sprintf("e%d", k)
		var delays []float64
		for _, at := range a.times[event] {
			delays = append(delays, (at - firedAt[event]).Seconds())
		}
		slices.Sort(delays)
		events = append(events, delays)
	}
	return summarize(events, alive)
}

// summarize computes a Series from events. Each event is a sorted list of delivery delays in seconds, one per receiver.
// The time to reach a fraction of the members is omitted for an event that never reached that fraction.
func summarize(events [][]float64, alive int) Series {
	s := Series{"curve": make([]float64, gridSteps+1)}
	for i := range gridSteps + 1 {
		s["time"] = append(s["time"], (time.Duration(i) * gridStep).Seconds())
	}
	reached, total := 0, float64(alive*len(events))
	for _, delays := range events {
		reached += len(delays)
		for name, fraction := range targetFractions() {
			if i := int(math.Ceil(fraction*float64(alive))) - 1; i < len(delays) {
				s[name] = append(s[name], delays[i])
			}
		}
		for i, t := range s["time"] {
			informed, _ := slices.BinarySearch(delays, t+1e-9)
			s["curve"][i] += float64(informed) / total
		}
	}
	s["reached"] = []float64{float64(reached) / total}
	return s
}

// maxSerfMembers is the number of members up to which a pool fits into memory with serf. Above it, pools with
// loss or dead members have no failure detector either: each member would suspect many others, and a suspicion
// takes half a kilobyte.
const maxSerfMembers = 1000

// largeMemory is the memory limit, in bytes, of a run with more than maxSerfMembers members.
const largeMemory = 9 << 30

// hasSerfCounterpart reports whether d is a pool without serf that is also measured with serf, to compare both.
func (d dissemination) hasSerfCounterpart() bool {
	return d.relayed && d.members <= maxSerfMembers && d.loss == 0 && d.failed == 0
}

func disseminations(quick bool) (all []dissemination) {
	if quick {
		return []dissemination{
			{members: 30}, {members: 100}, {members: 100, loss: .25}, {members: 100, failed: .25},
			{members: 100, loss: .25, tribune: true}, {members: 100, failed: .25, tribune: true},
			{members: 100, relayed: true},
			{members: 100, loss: .25, relayed: true, noProbes: true},
			{members: 100, failed: .25, relayed: true, noProbes: true},
		}
	}
	for _, n := range []int{30, 100} {
		for _, loss := range []float64{0, .05, .10, .25} {
			all = append(all, dissemination{members: n, loss: loss})
		}
		all = append(all, dissemination{members: n, failed: .25})
	}
	return append(all, dissemination{members: 30, loss: .25, doubleMult: true},
		dissemination{members: 30, failed: .25, doubleMult: true},
		dissemination{members: 100, loss: .25, tribune: true}, dissemination{members: 100, failed: .25, tribune: true},
		dissemination{members: 100, loss: .25, relayed: true, noProbes: true},
		dissemination{members: 100, failed: .25, relayed: true, noProbes: true},
		dissemination{members: 300}, dissemination{members: 1000},
		dissemination{members: 1000, relayed: true},
		dissemination{members: 1000, loss: .25, relayed: true},
		dissemination{members: 1000, loss: .25, relayed: true, tribune: true},
		dissemination{members: 1000, loss: .25, relayed: true, noProbes: true},
		dissemination{members: 1000, failed: .25, relayed: true},
		dissemination{members: 1000, failed: .25, relayed: true, tribune: true},
		dissemination{members: 1000, failed: .25, relayed: true, noProbes: true},
		dissemination{members: 5000, relayed: true},
		dissemination{members: 5000, loss: .25, relayed: true, noProbes: true},
		dissemination{members: 5000, failed: .25, relayed: true, noProbes: true})
}

func disseminationCases(quick bool) (cases []Case) {
	for _, d := range disseminations(quick) {
		c := Case{Name: d.name(), Seeds: 10, Usual: timePerMember * time.Duration(d.members), Run: d.run}
		switch {
		case quick || d.members > 100:
			c.Seeds = 3
		case d.members < 100 && d.loss+d.failed >= .25 && !d.doubleMult:
			// Events miss so few members that it takes many seeds to tell their fraction from fullCoverage.
			c.Seeds = 200
		case d.members < 100 && d.loss+d.failed > 0:
			c.Seeds = 50 // the fraction is further from fullCoverage
		}
		if d.members > maxSerfMembers {
			c.Memory = largeMemory
		}
		cases = append(cases, c)
	}
	return cases
}
