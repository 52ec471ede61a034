package evaluate

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/hashicorp/serf/coordinate"

	"tribune/impl/gossip/position"
	"tribune/netmodel"
	"tribune/sim"
)

// estimator maintains a member's network coordinate. It is either serf's implementation or Tribune's.
type estimator interface {
	Coordinate() *coordinate.Coordinate
	Advertisement() position.Advertisement
	Update(name string, other position.Advertisement, rtt time.Duration) error
}

// serfEstimator adapts serf's coordinate.Client to estimator.
type serfEstimator struct{ *coordinate.Client }

func (s serfEstimator) Coordinate() *coordinate.Coordinate { return s.GetCoordinate() }

func (s serfEstimator) Advertisement() position.Advertisement {
	return position.Advertisement{Coordinate: *s.GetCoordinate()}
}

func (s serfEstimator) Update(name string, other position.Advertisement, rtt time.Duration) error {
	_, err := s.Client.Update(name, &other.Coordinate, rtt)
	return err
}

// trial feeds coordinate estimators with probes from a matrix of round-trip times, without a simulated network.
type trial struct {
	truth [][]float64 // true round-trip times in seconds; 0: not measured
	// In each cycle, each member probes a random member. memberlist's LAN default is one cycle per second.
	cycles      int
	serf        coordinate.Config        // configuration of the members that use serf's estimator
	usesTribune func(member int) bool    // reports whether a member uses Tribune's estimator
	malicious   func(member int) bool    // reports whether a member advertises random coordinates
	loss        float64                  // fraction of probes that are lost
	jitter      float64                  // mean of an additional exponential delay, in seconds
	noisy       bool                     // each measurement is multiplied by sampleNoise
	change      func(cycle int, t trial) // may change truth before a cycle
	scored      func(i, j int) bool      // reports whether a pair of members is included in the error
	checkpoints []float64                // cycles after which the error is measured
}

func noMembers(int) bool    { return false }
func allMembers(int) bool   { return true }
func everyOther(i int) bool { return i%2 == 0 }
func everyTenth(i int) bool { return i%10 == 0 }

func newTrial(truth [][]float64, cycles int, usesTribune func(int) bool) trial {
	t := trial{
		truth: truth, cycles: cycles, serf: *coordinate.DefaultConfig(), usesTribune: usesTribune, malicious: noMembers,
		change: func(int, trial) {}, scored: func(i, j int) bool { return true },
	}
	for _, cycle := range []int{10, 25, 50, 75, 100, 150, 200, 300, 400, 600, 800, 1000} {
		if cycle <= cycles {
			t.checkpoints = append(t.checkpoints, float64(cycle))
		}
	}
	return t
}

// newEstimator returns the estimator of a member that has just started.
func (t trial) newEstimator(member int) (estimator, error) {
	if t.usesTribune(member) {
		return position.NewClient()
	}
	c, err := coordinate.NewClient(&t.serf)
	return serfEstimator{c}, err
}

// newEstimators returns an estimator for each member.
func (t trial) newEstimators() (all []estimator, err error) {
	all = make([]estimator, len(t.truth))
	for i := range all {
		if all[i], err = t.newEstimator(i); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// run implements Case.Run.
func (t trial) run(w *sim.World) (Series, error) {
	r := w.Stream("coordinates")
	all, err := t.newEstimators()
	if err != nil {
		return nil, err
	}
	s := Series{"cycle": t.checkpoints}
	for cycle := 1; cycle <= t.cycles; cycle++ {
		t.change(cycle, t)
		t.probe(r, all)
		if slices.Contains(t.checkpoints, float64(cycle)) {
			errs := t.errors(all)
			s["median"] = append(s["median"], quantileOf(.5, errs))
			s["p90"] = append(s["p90"], quantileOf(.9, errs))
		}
		if cycle%50 == 0 {
			w.Live() // collects garbage
		}
		time.Sleep(time.Second)
	}
	return s, nil
}

func (t trial) probe(r *rand.Rand, all []estimator) {
	for i := range all {
		j, lost, delay := r.IntN(len(all)), r.Float64() < t.loss, r.ExpFloat64()*t.jitter
		if i == j || t.truth[i][j] == 0 || lost {
			continue
		}
		advertised := all[j].Advertisement()
		if t.malicious(j) {
			advertised.Fitted = nil
			for k := range advertised.Vec {
				advertised.Vec[k] = r.Float64() - .5
			}
		}
		actual := t.truth[i][j]
		if t.noisy {
			actual *= sampleNoise(r)
		}
		rtt := time.Duration((actual + delay) * float64(time.Second))
		_ = all[i].Update("m"+strconv.Itoa(j), advertised, rtt) // it may reject a malicious member's coordinate
	}
}

// sampleNoise returns a random ratio of a measurement to the median of its path. The distribution has a heavy tail.
func sampleNoise(r *rand.Rand) float64 {
	quantiles := []struct{ p, factor float64 }{{0, .5}, {.1, .67}, {.5, 1}, {.9, 4.1}, {.99, 20}, {1, 40}}
	p := r.Float64()
	k := 1
	for quantiles[k].p < p {
		k++
	}
	a, b := quantiles[k-1], quantiles[k]
	return a.factor * math.Pow(b.factor/a.factor, (p-a.p)/(b.p-a.p))
}

// errors returns |estimate - actual| / actual for each scored pair of honest members with a known round-trip time.
func (t trial) errors(all []estimator) (errs []float64) {
	coords := make([]*coordinate.Coordinate, len(all))
	for i := range all {
		coords[i] = all[i].Coordinate()
	}
	for i := range all {
		for j := range i {
			if t.truth[i][j] == 0 || t.malicious(i) || t.malicious(j) || !t.scored(i, j) {
				continue
			}
			actual := t.truth[i][j] + t.jitter*math.Ln2 // the median of the measurements
			errs = append(errs, math.Abs(coords[i].DistanceTo(coords[j]).Seconds()-actual)/actual)
		}
	}
	return errs
}

// last returns a function that selects the final value of the named series.
func last(name string) func(Series) float64 {
	return func(s Series) float64 { return s[name][len(s[name])-1] }
}

// measuredRTTs returns the round-trip times of an embedded network, in seconds.
func measuredRTTs(name string) [][]float64 {
	m, err := netmodel.Measured(name)
	if err != nil {
		panic(err) // the data is embedded
	}
	return m.Seconds
}

// regionMatrix returns the round-trip times of a cluster with the given number of members in each of some AWS regions.
func regionMatrix(regions []int, members int) [][]float64 {
	aws := measuredRTTs("aws")
	truth := make([][]float64, len(regions)*members)
	for i := range truth {
		truth[i] = make([]float64, len(truth))
		for j := range truth {
			truth[i][j] = aws[regions[i/members]][regions[j/members]]
		}
	}
	return truth
}

// liveDuration is how long the live case runs real gossip, in seconds. It must be one of a trial's checkpoints.
const liveDuration = 300

// clusterJitter is the mean additional delay in synthetic clusters, in seconds.
const clusterJitter = .0001

// networks returns the networks on which both estimators are compared.
func networks() []string {
	return []string{"planetlab", "seattle", "aws", "gcp", "sites", "lan"}
}

func describe(network string) string {
	return map[string]string{
		"planetlab": "PlanetLab, 490 hosts", "seattle": "Seattle, 99 hosts", "aws": "AWS, 19 regions",
		"gcp":   "GCP, 20 regions",
		"sites": "3 AWS regions, 20 members each", "lan": "1 AWS region, 60 members",
	}[network]
}

func roundTripsOf(network string) (truth [][]float64, jitter float64) {
	switch network {
	case "sites":
		return regionMatrix([]int{0, 7, 13}, 20), clusterJitter
	case "lan":
		return regionMatrix([]int{0}, 60), clusterJitter
	}
	return measuredRTTs(network), 0
}

// coordinateCases returns the cases that evaluate network coordinates. In their names, "sites" is a cluster in three
// regions, "lies" stands for malicious members, and "unsteady" for noisy measurements.
func coordinateCases(quick bool) (cases []Case) {
	add := func(name string, seeds int, t trial) {
		cases = append(cases, Case{Name: name, Seeds: seeds, Usual: timePerMember * time.Duration(len(t.truth)), Run: t.run})
	}
	for _, network := range networks() {
		truth, jitter := roundTripsOf(network)
		seeds, cycles := 10, 1000
		if quick {
			seeds = 3
		}
		if network == "planetlab" {
			seeds = seeds/2 + 1
			if quick {
				cycles = 300
			}
		}
		for _, kind := range []struct {
			name        string
			usesTribune func(int) bool
		}{{"serf", noMembers}, {"tribune", allMembers}, {"mixed", everyOther}} {
			t := newTrial(truth, cycles, kind.usesTribune)
			t.jitter = jitter
			add(network+" "+kind.name, seeds, t)
		}
	}
	seeds := 10
	if quick {
		seeds = 3
	}
	for _, kind := range []struct {
		name        string
		usesTribune func(int) bool
	}{{"serf", noMembers}, {"tribune", allMembers}} {
		lossy := newTrial(measuredRTTs("gcp"), 1000, kind.usesTribune)
		lossy.loss = .25
		add("loss "+kind.name, seeds, lossy)

		attacked := newTrial(measuredRTTs("seattle"), 400, kind.usesTribune)
		attacked.malicious = func(i int) bool { return i%20 == 0 }
		add("lies "+kind.name, seeds, attacked)

		add("step "+kind.name, seeds, stepTrial(kind.usesTribune))
	}
	// The error among members with serf's estimator, alone and in a cluster that is half Tribune's.
	for _, kind := range []struct {
		name        string
		usesTribune func(int) bool
	}{{"serf", noMembers}, {"mixed", everyOther}} {
		noisy := newTrial(measuredRTTs("seattle"), 1000, kind.usesTribune)
		noisy.noisy = true
		noisy.scored = func(i, j int) bool { return !everyOther(i) && !everyOther(j) }
		add("unsteady "+kind.name, seeds, noisy)
	}
	// Close to Vivaldi as published by Dabek et al.: two dimensions and a height, without serf's adjustment and
	// latency filter, but with its gravity (a pull towards the origin).
	dabek := newTrial(measuredRTTs("planetlab"), 400, noMembers)
	dabek.serf.Dimensionality, dabek.serf.AdjustmentWindowSize, dabek.serf.LatencyFilterSize = 2, 0, 1
	add("dabek", seeds, dabek)
	agents := live("gcp", liveDuration*time.Second)
	agents.Seeds = seeds
	cases = append(cases, agents)
	cases = append(cases, restartCases(quick)...)
	for _, b := range serfBounds() {
		cases = append(cases, Case{Name: "bound " + b.name, Seeds: seeds, Run: b.run})
	}
	return cases
}

// stepTrial makes the paths between every tenth region of GCP and the others 50 ms longer after 400 cycles, and scores
// these paths. Between hosts, the errors are too large to show such a change.
func stepTrial(usesTribune func(int) bool) trial {
	const stepCycle, increase = 400, .05
	t := newTrial(measuredRTTs("gcp"), 600, usesTribune)
	truth := make([][]float64, len(t.truth))
	for i, row := range t.truth {
		truth[i] = slices.Clone(row)
	}
	t.truth = truth
	t.scored = func(i, j int) bool { return everyTenth(i) != everyTenth(j) }
	t.checkpoints = []float64{375, 400, 401, 405, 410, 415, 425, 435, 450, 475, 500, 550, 600}
	t.change = func(cycle int, t trial) {
		if cycle != stepCycle+1 {
			return
		}
		for i := range t.truth {
			for j := range t.truth {
				if t.scored(i, j) && t.truth[i][j] > 0 {
					t.truth[i][j] += increase
				}
			}
		}
	}
	return t
}

// bound is a limit from serf's own performance tests.
type bound struct {
	name         string
	truth        [][]time.Duration
	dimensions   uint
	maxMeanError float64 // limit on the mean relative error
}

func serfBounds() []bound {
	const ms = time.Millisecond
	return []bound{
		{"line", coordinate.GenerateLine(10, 10*ms), 8, .0031},
		{"grid", coordinate.GenerateGrid(25, 10*ms), 8, .0016},
		{"split", coordinate.GenerateSplit(25, ms, 10*ms), 8, .00006},
		{"circle", coordinate.GenerateCircle(25, 100*ms), 2, .0028},
		{"random", coordinate.GenerateRandom(25, 100*ms, 10*ms), 8, .075},
	}
}

// run implements Case.Run with serf's own simulation.
func (b bound) run(*sim.World) (Series, error) {
	config := coordinate.DefaultConfig()
	config.Dimensionality = b.dimensions
	clients, err := coordinate.GenerateClients(len(b.truth), config)
	if err != nil {
		return nil, err
	}
	coordinate.Simulate(clients, b.truth, 1000)
	stats := coordinate.Evaluate(clients, b.truth)
	return Series{"average": {stats.ErrorAvg}, "max": {stats.ErrorMax}}, nil
}

// ratio divides the values of two cases seed by seed.
func ratio(numerators, denominators []float64) []float64 {
	values := make([]float64, len(numerators))
	for i := range values {
		values[i] = numerators[i] / denominators[i]
	}
	return values
}

// format4 formats x with four decimal places.
func format4(x float64) string { return fmt.Sprintf("%.4f", x) }
