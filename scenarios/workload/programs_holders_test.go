package workload

import (
	"time"

	"tribune/sim/simnet"
)

func newTenure(node string) *tenure { return &tenure{route: &route{node: node, agent: "a1"}} }

// harmedTenure returns a tenure whose link to its agent has lost a share of the packets for the last 10 s.
func (r *run) harmedTenure(loss float64) *tenure {
	h := newTenure("u1")
	for range 10 * second / routeInterval {
		time.Sleep(routeInterval)
		h.recordHarm(r.World.Now(), simnet.Harm{Loss: loss})
	}
	return h
}

// overlap lets a holder of the programs' lock work on for d after a second one has started.
func (r *run) overlap(first *tenure, d time.Duration) {
	lock := &r.programs.lock
	r.programs.recordAcquire(lock, first, r.World.Now())
	time.Sleep(second)
	r.programs.recordAcquire(lock, newTenure("u2"), r.World.Now())
	time.Sleep(d)
	r.programs.recordStop(lock, first)
}

func holderControls() map[string]func(*run) {
	return map[string]func(*run){
		"two holders within the error of the clocks": func(r *run) {
			r.Plan.Scenario.Clocks.Rates = []float64{0.95, 1.05}
			r.overlap(newTenure("u1"), second)
		},
		"Go client whose agent is silent":           func(r *run) { r.overlap(r.harmedTenure(1), 14*second) },
		"Go client whose response is retransmitted": func(r *run) { r.overlap(r.harmedTenure(0.01), second) },
		"Go client whose connection broke long ago": func(r *run) {
			first := r.harmedTenure(1)
			first.brokenAt = r.World.Now()
			first.start = first.brokenAt - second
			time.Sleep(minute)
			rival := newTenure("u2")
			rival.start = r.World.Now() - second
			r.programs.checkOverlap(&r.programs.lock, first, rival)
		},
	}
}
