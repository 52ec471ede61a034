package evaluate

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"tribune/sim"
)

// detector is a failure detector: SWIM, with some of Lifeguard's three components. LHA stands for local health aware.
type detector struct {
	name      string
	probe     bool // a member that misses responses probes less often (LHA-Probe)
	suspicion bool // a suspicion lasts longer until more members confirm it (LHA-Suspicion)
	buddy     bool // a probe of a suspect carries the suspicion (Buddy System)
	alpha     int  // shortest suspicion timeout: alpha * log10(number of members) seconds
}

func detectors() []detector {
	return []detector{
		{name: "SWIM", alpha: alpha}, {name: "Buddy System", buddy: true, alpha: alpha},
		{name: "LHA-Probe", probe: true, alpha: alpha},
		{name: "LHA-Suspicion", suspicion: true, alpha: alpha}, lifeguard(alpha),
	}
}

// lifeguard returns the detector with all three components.
func lifeguard(alpha int) detector {
	return detector{name: "Lifeguard", probe: true, suspicion: true, buddy: true, alpha: alpha}
}

// The parameters used in the tables of the Lifeguard paper (Dadgar et al., DSN 2018).
const (
	alpha = 5
	beta  = 6 // longest suspicion timeout, relative to the one with all confirmations
)

// configure applies d to memberlist's configuration. The Buddy System has no setting, so to disable it the
// member's transport removes the suspicion from the probe.
func (d detector) configure(c *memberlist.Config, t *faultyTransport) {
	c.SuspicionMult = d.alpha
	c.SuspicionMaxTimeoutMult = 1
	c.AwarenessMaxMultiplier = 1
	if d.suspicion {
		c.SuspicionMaxTimeoutMult = beta
	}
	if d.probe {
		c.AwarenessMaxMultiplier = 8
	}
	t.mu.Lock()
	t.noBuddy = !d.buddy
	t.mu.Unlock()
}

// failureReport is one member's report that another has failed.
type failureReport struct {
	reporter, failed string
	at               time.Duration
}

type failureReports struct {
	mu  sync.Mutex
	all []failureReport
}

func (f *failureReports) add(x failureReport) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.all = append(f.all, x)
}

// listener is a member's memberlist.EventDelegate.
type listener struct {
	world   *sim.World
	name    string
	reports *failureReports
}

func (l listener) NotifyJoin(*memberlist.Node)   {}
func (l listener) NotifyUpdate(*memberlist.Node) {}
func (l listener) NotifyLeave(n *memberlist.Node) {
	l.reports.add(failureReport{l.name, n.Name, l.world.Now()})
}

func (d detector) pool(w *sim.World, members int) (pool, *failureReports, error) {
	reports := &failureReports{}
	p, err := newPool(w, members, func(m *member, name string) (err error) {
		c := m.lanConfig(name)
		d.configure(c, m.transport)
		c.Events = listener{w, name, reports}
		m.list, err = memberlist.Create(c)
		return err
	})
	return p, reports, err
}

// anomalies is the Interval experiment of the Lifeguard paper: some members send and receive
// no packets for repeated periods, which the paper calls anomalies.
type anomalies struct {
	members, blocked   int           // size of the pool, and number of members that are blocked
	blockLength, pause time.Duration // length of each blocked period, and of the pause after it
	duration           time.Duration
	drop               bool // packets are dropped instead of delayed
}

func (a anomalies) run(w *sim.World, d detector) (Series, error) {
	p, reports, err := d.pool(w, a.members)
	if err != nil {
		return nil, err
	}
	r := w.Stream("detection")
	blocked := map[string]bool{}
	started, packetsBefore := w.Now(), packets(p)
	bytesBefore := bytesSent(p)
	var wg sync.WaitGroup
	for _, i := range r.Perm(a.members)[:a.blocked] {
		blocked[p[i].node.Name()] = true
		wg.Go(func() {
			for w.Now()-started < a.duration {
				release := p[i].transport.block(a.drop)
				time.Sleep(a.blockLength)
				release()
				time.Sleep(a.pause)
			}
		})
	}
	wg.Wait()
	reports.mu.Lock()
	defer reports.mu.Unlock()
	positives, byHealthy := 0.0, 0.0
	for _, f := range reports.all {
		if blocked[f.failed] {
			continue
		}
		positives++
		if !blocked[f.reporter] {
			byHealthy++
		}
	}
	return Series{"false": {positives}, "healthy": {byHealthy}, "packets": {float64(packets(p) - packetsBefore)},
		"bytes": {float64(bytesSent(p) - bytesBefore)}}, nil
}

// bytesSent counts the bytes that all members have sent in packets; it omits TCP streams.
func bytesSent(p pool) (n int) {
	for _, m := range p {
		m.transport.mu.Lock()
		n += m.transport.bytes
		m.transport.mu.Unlock()
	}
	return n
}

// anomalySettings returns the settings over which false positives are summed: each of blockedCounts with three
// block lengths. A quick study has a single setting.
func anomalySettings(quick bool) (all []anomalies) {
	if quick {
		return []anomalies{{64, 16, 16 * time.Second, 250 * time.Millisecond, 2 * time.Minute, false}}
	}
	for _, blocked := range blockedCounts() {
		for _, length := range []time.Duration{8192, 16384, 32768} {
			all = append(all, anomalies{128, blocked, length * time.Millisecond, 256 * time.Millisecond,
				2 * time.Minute, false})
		}
	}
	return all
}

// blockedCounts returns the numbers of blocked members in the paper's second figure.
func blockedCounts() []int { return []int{1, 4, 8, 12, 16, 20, 24, 28, 32} }

// shortPause returns a setting with a 16 ms pause between the blocked periods.
func shortPause(quick bool) anomalies {
	a := anomalies{128, 32, 16384 * time.Millisecond, 16 * time.Millisecond, 2 * time.Minute, false}
	if quick {
		a.members = 64
		a.blocked = 16
	}
	return a
}

// withLoss returns a setting in which blocked members lose their packets.
func withLoss() anomalies {
	return anomalies{64, 16, 16 * time.Second, 250 * time.Millisecond, 2 * time.Minute, true}
}

func (a anomalies) name() string {
	what := "blocked"
	if a.drop {
		what = "cut off"
	}
	// "open" is the pause between blocked periods. The text must not change, since journals store it.
	return fmt.Sprintf("%d of %d %s %v, open %v", a.blocked, a.members, what, a.blockLength, a.pause)
}

// timedDetectors returns the detectors whose detection time is measured, by the name of their case.
func timedDetectors() map[string]detector {
	return map[string]detector{"deaths SWIM": detectors()[0], "deaths Lifeguard": lifeguard(alpha),
		"deaths Lifeguard, alpha 2": lifeguard(2)}
}

func detectionCases(quick bool) (cases []Case) {
	seeds, kills := 5, 10
	if quick {
		seeds, kills = 2, 4
	}
	for _, d := range detectors() {
		for _, a := range append(anomalySettings(quick), withLoss(), shortPause(quick)) {
			cases = append(cases, Case{
				Name: a.name() + " " + d.name, Seeds: seeds, Usual: 2 * timePerMember * time.Duration(a.members),
				Run: func(w *sim.World) (Series, error) { return a.run(w, d) },
			})
		}
	}
	for _, l := range lossyPools(quick) {
		cases = append(cases, Case{
			Name: l.name(), Seeds: seeds, Usual: 2 * timePerMember * time.Duration(l.members), Run: l.run,
		})
	}
	for name, d := range timedDetectors() {
		cases = append(cases, Case{Name: name, Seeds: seeds,
			Run: func(w *sim.World) (Series, error) { return measureDetection(w, d, 64, kills) }})
	}
	return cases
}

// measureDetection kills members one by one. For each, it measures the time until the first survivor has declared
// the member dead, and the time until all survivors have.
func measureDetection(w *sim.World, d detector, members, count int) (Series, error) {
	p, reports, err := d.pool(w, members)
	if err != nil {
		return nil, err
	}
	s := Series{}
	r := w.Stream("detection")
	survivors := members
	for _, i := range r.Perm(members)[:count] {
		victim := p[i].node
		killedAt := w.Now()
		victim.Kill()
		survivors--
		var times []float64
		for len(times) < survivors {
			if w.Now()-killedAt > 2*time.Minute {
				return nil, fmt.Errorf("%d of %d members detected the failure of %s", len(times), survivors, victim.Name())
			}
			time.Sleep(time.Second)
			times = nil
			reports.mu.Lock()
			for _, f := range reports.all {
				if f.failed == victim.Name() && f.at > killedAt {
					times = append(times, (f.at - killedAt).Seconds())
				}
			}
			reports.mu.Unlock()
		}
		s["first"] = append(s["first"], slices.Min(times))
		s["all"] = append(s["all"], slices.Max(times))
	}
	return s, nil
}
