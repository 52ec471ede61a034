package evaluate

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"tribune/sim"
)

// detector is a failure detector: SWIM, with some of Lifeguard's three parts.
type detector struct {
	name      string
	probe     bool // a member that misses responses probes less often (LHA-Probe)
	suspicion bool // a suspicion lasts longer until more members confirm it (LHA-Suspicion)
	buddy     bool // a probe of a suspect carries the suspicion (Buddy System)
	alpha     int  // shortest suspicion timeout: alpha log10(n) seconds
}

func detectors() []detector {
	return []detector{
		{name: "SWIM", alpha: alpha}, {name: "Buddy System", buddy: true, alpha: alpha},
		{name: "LHA-Probe", probe: true, alpha: alpha},
		{name: "LHA-Suspicion", suspicion: true, alpha: alpha}, lifeguard(alpha),
	}
}

// lifeguard returns the detector with all three parts.
func lifeguard(alpha int) detector {
	return detector{name: "Lifeguard", probe: true, suspicion: true, buddy: true, alpha: alpha}
}

// The parameters used in the tables of the Lifeguard paper (Dadgar et al., DSN 2018).
const (
	alpha = 5
	beta  = 6 // longest suspicion timeout, relative to the one with all confirmations
)

// configure sets memberlist's settings. The Buddy System has no setting, so to disable it the member's transport
// removes the suspicion from the probe.
func (d detector) configure(c *memberlist.Config, w *faultyTransport) {
	c.SuspicionMult = d.alpha
	c.SuspicionMaxTimeoutMult = 1
	c.AwarenessMaxMultiplier = 1
	if d.suspicion {
		c.SuspicionMaxTimeoutMult = beta
	}
	if d.probe {
		c.AwarenessMaxMultiplier = 8
	}
	w.mu.Lock()
	w.noBuddy = !d.buddy
	w.mu.Unlock()
}

// failure is one member's report that another has failed.
type failure struct {
	reporter, failed string
	at               time.Duration
}

type failures struct {
	mu  sync.Mutex
	all []failure
}

func (f *failures) add(x failure) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.all = append(f.all, x)
}

// listener is a member's memberlist.EventDelegate.
type listener struct {
	world  *sim.World
	name   string
	report *failures
}

func (l listener) NotifyJoin(*memberlist.Node)   {}
func (l listener) NotifyUpdate(*memberlist.Node) {}
func (l listener) NotifyLeave(n *memberlist.Node) {
	l.report.add(failure{l.name, n.Name, l.world.Now()})
}

func (d detector) pool(w *sim.World, members int) (pool, *failures, error) {
	found := &failures{}
	p, err := newPool(w, members, func(m *member, name string) (err error) {
		c := m.settings(name)
		d.configure(c, m.transport)
		c.Events = listener{w, name, found}
		m.list, err = memberlist.Create(c)
		return err
	})
	return p, found, err
}

// anomalies is the Interval experiment of the Lifeguard paper: some members send and receive
// no packets for repeated periods.
type anomalies struct {
	members, slow int           // size of the pool, and number of members that are blocked
	blocked, open time.Duration // length of each block, and of the pause between blocks
	duration      time.Duration
	cut           bool // packets are lost instead of held
}

func (a anomalies) run(w *sim.World, d detector) (Series, error) {
	p, found, err := d.pool(w, a.members)
	if err != nil {
		return nil, err
	}
	r := w.Stream("detection")
	slow := map[string]bool{}
	started, before := w.Now(), packets(p)
	bytes := bytesSent(p)
	var ended sync.WaitGroup
	for _, i := range r.Perm(a.members)[:a.slow] {
		slow[p[i].node.Name()] = true
		ended.Go(func() {
			for w.Now()-started < a.duration {
				release := p[i].transport.block(a.cut)
				time.Sleep(a.blocked)
				release()
				time.Sleep(a.open)
			}
		})
	}
	ended.Wait()
	found.mu.Lock()
	defer found.mu.Unlock()
	all, healthy := 0.0, 0.0
	for _, f := range found.all {
		if slow[f.failed] {
			continue
		}
		all++
		if !slow[f.reporter] {
			healthy++
		}
	}
	return Series{"false": {all}, "healthy": {healthy}, "packets": {float64(packets(p) - before)},
		"bytes": {float64(bytesSent(p) - bytes)}}, nil
}

// bytesSent counts the bytes that all members have sent.
func bytesSent(p pool) (n int) {
	for _, m := range p {
		m.transport.mu.Lock()
		n += m.transport.bytes
		m.transport.mu.Unlock()
	}
	return n
}

// settings returns the anomalies over which false positives are summed: the paper's numbers of blocked members,
// unblocked for a quarter of a second in between. A quick study has a single one.
func settings(quick bool) (all []anomalies) {
	if quick {
		return []anomalies{{64, 16, 16 * time.Second, 250 * time.Millisecond, 2 * time.Minute, false}}
	}
	for _, slow := range blockedCounts() {
		for _, blocked := range []time.Duration{8192, 16384, 32768} {
			all = append(all, anomalies{128, slow, blocked * time.Millisecond, 256 * time.Millisecond, 2 * time.Minute, false})
		}
	}
	return all
}

// blockedCounts returns the numbers of blocked members in the paper's second figure.
func blockedCounts() []int { return []int{1, 4, 8, 12, 16, 20, 24, 28, 32} }

// shortInterval returns a setting with little time between the blocks.
func shortInterval(quick bool) anomalies {
	a := anomalies{128, 32, 16384 * time.Millisecond, 16 * time.Millisecond, 2 * time.Minute, false}
	if quick {
		a.members = 64
		a.slow = 16
	}
	return a
}

// withLoss returns a setting in which blocked members lose their packets.
func withLoss() anomalies {
	return anomalies{64, 16, 16 * time.Second, 250 * time.Millisecond, 2 * time.Minute, true}
}

func (a anomalies) name() string {
	what := "blocked"
	if a.cut {
		what = "cut off"
	}
	return fmt.Sprintf("%d of %d %s %v, open %v", a.slow, a.members, what, a.blocked, a.open)
}

// timedDetectors returns the detectors whose detection time is measured, by the name of their case.
func timedDetectors() map[string]detector {
	return map[string]detector{"deaths SWIM": detectors()[0], "deaths Lifeguard": lifeguard(alpha),
		"deaths Lifeguard, alpha 2": lifeguard(2)}
}

func detectionCases(quick bool) (cases []Case) {
	seeds, killed := 5, 10
	if quick {
		seeds, killed = 2, 4
	}
	for _, d := range detectors() {
		for _, a := range append(settings(quick), withLoss(), shortInterval(quick)) {
			cases = append(cases, Case{
				Name: a.name() + " " + d.name, Seeds: seeds, Usual: 2 * timePerMember * time.Duration(a.members),
				Run: func(w *sim.World) (Series, error) { return a.run(w, d) },
			})
		}
	}
	for _, l := range losses(quick) {
		cases = append(cases, Case{
			Name: l.name(), Seeds: seeds, Usual: 2 * timePerMember * time.Duration(l.members), Run: l.run,
		})
	}
	for name, d := range timedDetectors() {
		cases = append(cases, Case{Name: name, Seeds: seeds,
			Run: func(w *sim.World) (Series, error) { return measureDetection(w, d, 64, killed) }})
	}
	return cases
}

// measureDetection kills members one by one. For each, it measures the time until the first survivor has declared
// the member dead, and the time until all survivors have.
func measureDetection(w *sim.World, d detector, members, count int) (Series, error) {
	p, found, err := d.pool(w, members)
	if err != nil {
		return nil, err
	}
	s := Series{}
	r := w.Stream("detection")
	left := members
	for _, i := range r.Perm(members)[:count] {
		victim := p[i].node
		killed := w.Now()
		victim.Kill()
		left--
		var times []float64
		for len(times) < left {
			if w.Now()-killed > 2*time.Minute {
				return nil, fmt.Errorf("%d of %d members detected the failure of %s", len(times), left, victim.Name())
			}
			time.Sleep(time.Second)
			times = nil
			found.mu.Lock()
			for _, f := range found.all {
				if f.failed == victim.Name() && f.at > killed {
					times = append(times, (f.at - killed).Seconds())
				}
			}
			found.mu.Unlock()
		}
		s["first"] = append(s["first"], slices.Min(times))
		s["all"] = append(s["all"], slices.Max(times))
	}
	return s, nil
}
