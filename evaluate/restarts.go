package evaluate

import (
	"time"

	"tribune/sim"
)

// The schedule of a small pool in one region, in cycles. It runs undisturbed for two hours, so that its coordinates
// can drift. In the next two hours its members restart in turn.
const (
	zoneMembers     = 9
	quietCycles     = 7200
	restarts        = 4 * zoneMembers
	restartInterval = 200
)

// restartGoal is the time after a restart at which Tribune's error should be no more than serf's, in cycles. It is one
// of restartCheckpoints.
const restartGoal = 40

// restartCheckpoints returns the cycles after a restart at which the error is measured.
func restartCheckpoints() []float64 {
	return []float64{5, 10, 20, restartGoal, 60, 100, 150, restartInterval}
}

// A jitterLevel is the mean of an exponential delay that is added to each round trip.
type jitterLevel struct {
	name    string
	seconds float64
}

func jitterLevels() []jitterLevel {
	return []jitterLevel{{"mild jitter", clusterJitter}, {"heavy jitter", 5 * clusterJitter}}
}

// caseName returns the name of the case with this jitter and an estimator, which is "serf" or "tribune".
func (j jitterLevel) caseName(estimator string) string {
	return "restarts, " + j.name + ", " + estimator
}

// zoneMatrix returns the round-trip times of members that are spread over three zones of one region.
func zoneMatrix() [][]float64 {
	zones := [][]float64{
		{.0003, .0014, .0019},
		{.0014, .0003, .0015},
		{.0019, .0015, .0003},
	}
	truth := make([][]float64, zoneMembers)
	for i := range truth {
		for j := range zoneMembers {
			truth[i] = append(truth[i], zones[i%len(zones)][j%len(zones)])
		}
	}
	return truth
}

// runRestarts implements Case.Run. The series "median" has the median error on the paths of a restarted member at each
// checkpoint, as a mean over the restarts. "settled" has the median error of all pairs just before each restart.
func (t trial) runRestarts(w *sim.World) (Series, error) {
	r := w.Stream("coordinates")
	all, err := t.newEstimators()
	if err != nil {
		return nil, err
	}
	advance := func(cycles int) {
		for range cycles {
			t.probe(r, all)
		}
		time.Sleep(time.Duration(cycles) * time.Second)
	}
	for range quietCycles / restartInterval {
		advance(restartInterval)
		w.Live() // collects garbage
	}

	checkpoints := restartCheckpoints()
	s := Series{"cycle": checkpoints, "median": make([]float64, len(checkpoints))}
	for restart := range restarts {
		s["settled"] = append(s["settled"], quantileOf(.5, t.errors(all)))
		member := restart % len(all)
		if all[member], err = t.newEstimator(member); err != nil {
			return nil, err
		}
		ownPaths := t
		ownPaths.scored = func(i, j int) bool { return i == member || j == member }
		elapsed := 0.0
		for k, cycle := range checkpoints {
			advance(int(cycle - elapsed))
			elapsed = cycle
			s["median"][k] += quantileOf(.5, ownPaths.errors(all)) / restarts
		}
		w.Live()
	}
	return s, nil
}

func restartCases(quick bool) (cases []Case) {
	seeds := 10
	if quick {
		seeds = 3
	}
	for _, jitter := range jitterLevels() {
		add := func(estimator string, usesTribune func(int) bool) {
			t := newTrial(zoneMatrix(), quietCycles+restarts*restartInterval, usesTribune)
			t.jitter = jitter.seconds
			cases = append(cases, Case{Name: jitter.caseName(estimator), Seeds: seeds, Run: t.runRestarts})
		}
		add("serf", noMembers)
		add("tribune", allMembers)
	}
	return cases
}
