package workload

import "time"

func newTenure(node string) *tenure { return &tenure{route: &route{node: node, agent: "a1"}} }

// cutOffTenure returns a tenure whose link to its agent a fault affects now.
func (r *run) cutOffTenure() *tenure {
	time.Sleep(second) // the time 0 means never
	h := newTenure("u1")
	h.impairedAt = r.World.Now()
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
		"Go client whose agent is silent": func(r *run) { r.overlap(r.cutOffTenure(), second) },
		"Go client whose connection broke long ago": func(r *run) {
			first := r.cutOffTenure()
			first.start = first.impairedAt - second
			time.Sleep(minute)
			rival := newTenure("u2")
			rival.start = r.World.Now() - second
			r.programs.checkOverlap(&r.programs.lock, first, rival)
		},
	}
}
