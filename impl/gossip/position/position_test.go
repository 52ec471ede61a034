package position_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/serf/coordinate"
	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat"

	"tribune/impl/gossip/position"
	"tribune/internal/testenv"
)

// estimator is serf's client or a position.Client.
type estimator interface {
	Coordinate() *coordinate.Coordinate
	Advertisement() position.Advertisement
	Update(name string, other position.Advertisement, rtt time.Duration) error
}

// serfClient adapts serf's unmodified client to estimator.
type serfClient struct{ *coordinate.Client }

func (s serfClient) Coordinate() *coordinate.Coordinate { return s.GetCoordinate() }

func (s serfClient) Advertisement() position.Advertisement {
	return position.Advertisement{Coordinate: *s.GetCoordinate()}
}

func (s serfClient) Update(name string, other position.Advertisement, rtt time.Duration) error {
	_, err := s.Client.Update(name, &other.Coordinate, rtt)
	return err
}

func newClient(t *testing.T) estimator {
	c, err := position.NewClient()
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func newSerfClient(t *testing.T) estimator {
	c, err := coordinate.NewClient(coordinate.DefaultConfig())
	if err != nil {
		t.Fatal(err)
	}
	return serfClient{c}
}

// network is a table of round-trip times in seconds.
type network [][]float64

// internet places members at random points on a sphere with a radius of 100 ms, each with an access delay.
// A fifth of the pairs have an indirect route: their round trip is up to twice as long as their positions imply.
func internet(n int) network {
	r := rand.New(rand.NewPCG(1, 2))
	type point struct{ x, y, z, access float64 }
	points := make([]point, n)
	for i := range points {
		x := r.NormFloat64()
		y := r.NormFloat64()
		z := r.NormFloat64()
		length := math.Sqrt(x*x+y*y+z*z) / .1
		points[i] = point{x / length, y / length, z / length, r.ExpFloat64() * .005}
	}
	return table(n, func(i, j int) float64 {
		a, b := points[i], points[j]
		d := math.Sqrt((a.x-b.x)*(a.x-b.x)+(a.y-b.y)*(a.y-b.y)+(a.z-b.z)*(a.z-b.z)) + a.access + b.access
		if r.Float64() < .2 {
			d *= 1 + r.Float64()
		}
		return d
	})
}

// threeSites returns a network whose members are at three geographic sites, 80 to 150 ms apart.
func threeSites(n int) network {
	return table(n, func(i, j int) float64 {
		if i%3 == j%3 {
			return .0005
		}
		return []float64{0, .08, .11, .15}[i%3+j%3]
	})
}

func table(n int, rtt func(i, j int) float64) network {
	t := make(network, n)
	for i := range t {
		t[i] = make([]float64, n)
		for j := range i {
			t[i][j] = rtt(i, j)
			t[j][i] = t[i][j]
		}
	}
	return t
}

// probe runs probe cycles. In each, every member picks a random member and probes it, unless it picked itself.
// The mean jitter is 0.1 ms.
func (n network) probe(all []estimator, cycles int, advertisementOf func(member int) position.Advertisement) {
	r := rand.New(rand.NewPCG(3, 4))
	for range cycles {
		for i := range all {
			if j := r.IntN(len(all)); j != i {
				rtt := time.Duration((n[i][j] + r.ExpFloat64()*.0001) * float64(time.Second))
				_ = all[i].Update(fmt.Sprint(j), advertisementOf(j), rtt) // implausible coordinates are rejected
			}
		}
	}
}

// medianError returns the median relative error over the pairs whose members both satisfy include.
func (n network) medianError(all []estimator, include func(i int) bool) float64 {
	var errs []float64
	for i := range all {
		for j := range i {
			if include(i) && include(j) {
				d := all[i].Coordinate().DistanceTo(all[j].Coordinate()).Seconds()
				errs = append(errs, math.Abs(d-n[i][j])/n[i][j])
			}
		}
	}
	slices.Sort(errs)
	return errs[len(errs)/2]
}

func anyMember(int) bool { return true }

func TestLongErrorAgainstSerf(t *testing.T) {
	testenv.Long(t)
	const n, cycles = 60, 600
	for _, c := range []struct {
		name     string
		truth    network
		stride   int     // every stride-th member is a position.Client
		maxRatio float64 // the error must not exceed serf's times this factor, plus slack
		slack    float64
	}{
		{"internet", internet(n), 1, .7, 0},
		{"internet, mixed", internet(n), 2, 1, 0},
		{"three sites", threeSites(n), 1, 1, .002},
		{"three sites, mixed", threeSites(n), 2, 1, .002},
	} {
		var all, serfOnly []estimator
		for i := range n {
			serfOnly = append(serfOnly, newSerfClient(t))
			if i%c.stride == 0 {
				all = append(all, newClient(t))
			} else {
				all = append(all, newSerfClient(t))
			}
		}
		c.truth.probe(serfOnly, cycles, func(i int) position.Advertisement { return serfOnly[i].Advertisement() })
		c.truth.probe(all, cycles, func(i int) position.Advertisement { return all[i].Advertisement() })
		baseline := c.truth.medianError(serfOnly, anyMember)
		got := c.truth.medianError(all, anyMember)
		t.Logf("%s: serf %.4f, ours %.4f", c.name, baseline, got)
		if c.stride > 1 {
			// Our members must not raise the error among serf's members by more than random noise: 20%, plus slack.
			isSerf := func(i int) bool { return i%c.stride != 0 }
			baseline, got := c.truth.medianError(serfOnly, isSerf), c.truth.medianError(all, isSerf)
			t.Logf("%s, among serf's members: %.4f without our members, %.4f with them", c.name, baseline, got)
			if got > baseline*1.2+c.slack {
				t.Errorf("%s: median error among serf's members = %.4f, want at most %.4f (%.4f without our members)",
					c.name, got, baseline*1.2+c.slack, baseline)
			}
		}
		if got > baseline*c.maxRatio+c.slack {
			t.Errorf("%s: median error = %.4f, want at most %.4f (serf's is %.4f)",
				c.name, got, baseline*c.maxRatio+c.slack, baseline)
		}
	}
}

func TestLongFalseCoordinates(t *testing.T) {
	testenv.Long(t)
	const n, dishonestStride = 60, 20
	truth := internet(n)
	r := rand.New(rand.NewPCG(5, 6))
	honest := func(i int) bool { return i%dishonestStride != 0 }
	var all []estimator
	for range n {
		all = append(all, newClient(t))
	}
	truth.probe(all, 600, func(i int) position.Advertisement {
		c := all[i].Advertisement()
		if !honest(i) {
			c.Fitted = nil
			for k := range c.Vec {
				c.Vec[k] = (r.Float64() - .5) * 4
			}
			c.Error = 0
		}
		return c
	})
	if e := truth.medianError(all, honest); e > .2 {
		t.Errorf("median error among the honest members = %.3f, want at most 0.2", e)
	}
}

func TestUpdateRejectsInvalidInput(t *testing.T) {
	good := newClient(t).Coordinate()
	modify := func(f func(c *coordinate.Coordinate)) *coordinate.Coordinate {
		c := good.Clone()
		f(c)
		return c
	}
	for _, c := range []struct {
		name  string
		other *coordinate.Coordinate
		rtt   time.Duration
	}{
		{"not a number", modify(func(c *coordinate.Coordinate) { c.Vec[0] = math.NaN() }), time.Millisecond},
		{"infinite", modify(func(c *coordinate.Coordinate) { c.Height = math.Inf(1) }), time.Millisecond},
		{"too far", modify(func(c *coordinate.Coordinate) { c.Height = 100 }), time.Millisecond},
		{"two dimensions", modify(func(c *coordinate.Coordinate) { c.Vec = c.Vec[:2] }), time.Millisecond},
		{"negative RTT", good, -1},
		{"RTT too long", good, 11 * time.Second},
	} {
		e := newClient(t)
		if e.Update("x", position.Advertisement{Coordinate: *c.other}, c.rtt) == nil {
			t.Errorf("%s: Update() = nil, want an error", c.name)
		}
		if got := e.Coordinate(); !slices.Equal(got.Vec, good.Vec) {
			t.Errorf("%s: Coordinate() = %v, want it unchanged", c.name, got)
		}
	}
}

// TestStepChange adds 50 ms to all round trips of one member, whose coordinate must then converge again.
func TestStepChange(t *testing.T) {
	const n = 40
	truth := internet(n)
	var all []estimator
	for range n {
		all = append(all, newClient(t))
	}
	coord := func(i int) *coordinate.Coordinate { return all[i].Coordinate() }
	advertisementOf := func(i int) position.Advertisement { return all[i].Advertisement() }
	truth.probe(all, 400, advertisementOf)
	for i := 1; i < n; i++ {
		truth[0][i] += .05
		truth[i][0] += .05
	}
	truth.probe(all, 60, advertisementOf)
	mean := 0.0
	for i := 1; i < n; i++ {
		mean += math.Abs(coord(0).DistanceTo(coord(i)).Seconds()-truth[0][i]) / truth[0][i] / (n - 1)
	}
	if mean > .2 {
		t.Errorf("mean error 60 cycles after the change = %.3f, want at most 0.2", mean)
	}
}

// TestWireFormat checks that serf can decode an Advertisement, and that serf's coordinate decodes as one.
func TestWireFormat(t *testing.T) {
	c := newClient(t).Coordinate()
	c.Vec[0], c.Error, c.Height, c.Adjustment = .1, .2, .3, .4
	roundTrip := func(from, to any) {
		t.Helper()
		var b []byte
		if err := codec.NewEncoderBytes(&b, &codec.MsgpackHandle{}).Encode(from); err != nil {
			t.Fatal(err)
		}
		if err := codec.NewDecoderBytes(b, &codec.MsgpackHandle{}).Decode(to); err != nil {
			t.Fatal(err)
		}
	}
	fitted := c.Clone()
	fitted.Vec[0] = .5
	for _, ad := range []position.Advertisement{{Coordinate: *c}, {Coordinate: *c, Fitted: fitted}} {
		var serfCoord coordinate.Coordinate
		roundTrip(ad, &serfCoord)
		if !reflect.DeepEqual(serfCoord, *c) {
			t.Errorf("Advertisement decoded by serf = %+v, want %+v", serfCoord, *c)
		}
		var decoded position.Advertisement
		roundTrip(ad, &decoded)
		if !reflect.DeepEqual(decoded, ad) {
			t.Errorf("round trip of an Advertisement = %+v, want %+v", decoded, ad)
		}
	}
	var decoded position.Advertisement
	roundTrip(c, &decoded)
	if !reflect.DeepEqual(decoded, position.Advertisement{Coordinate: *c}) {
		t.Errorf("serf's coordinate was decoded as %+v, want %+v", decoded, *c)
	}
}

// landmarks returns what eight members advertise that are 1 ms from the origin, each on an axis of its own. Their
// fitted coordinates have moved together by drift seconds.
func landmarks(drift float64) (all []position.Advertisement) {
	for axis := range 8 {
		c := coordinate.NewCoordinate(coordinate.DefaultConfig())
		c.Vec[axis] = .001
		c.Error = .1
		fitted := c.Clone()
		fitted.Vec[0] += drift
		all = append(all, position.Advertisement{Coordinate: *c, Fitted: fitted})
	}
	return all
}

func update(t *testing.T, e estimator, member int, ad position.Advertisement, rtt time.Duration) {
	t.Helper()
	if err := e.Update(fmt.Sprint(member), ad, rtt); err != nil {
		t.Fatalf("Update(%d, %+v, %v) = %v, want nil", member, ad, rtt, err)
	}
}

func TestNewcomerUsesWhatThePoolUses(t *testing.T) {
	for _, c := range []struct {
		poolFitted bool
		probes     int
		want       bool
	}{
		{true, 3, false},
		{true, 4, true},
		{false, 4, false},
		{false, 100, false},
	} {
		pool := landmarks(0)
		newcomer := newClient(t)
		for probe := range c.probes {
			member := probe % len(pool)
			ad := pool[member]
			if !c.poolFitted {
				ad.Fitted = nil
			}
			update(t, newcomer, member, ad, time.Millisecond)
		}
		if got := newcomer.Advertisement().Fitted != nil; got != c.want {
			t.Errorf("after %d probes of a pool that uses the fit (%t): Advertisement() has a fitted coordinate = %t, want %t",
				c.probes, c.poolFitted, got, c.want)
		}
	}
}

// TestNewcomerInDriftedPool starts a member in a pool whose fitted coordinates are far from Vivaldi's.
func TestNewcomerInDriftedPool(t *testing.T) {
	const probes, rtt = 40, 2 * time.Millisecond
	for _, drift := range []float64{.002, .02} {
		pool := landmarks(drift)
		newcomer := newClient(t)
		for probe := range probes {
			member := probe % len(pool)
			update(t, newcomer, member, pool[member], rtt)
		}
		var errs []float64
		for _, ad := range pool {
			distance := newcomer.Coordinate().DistanceTo(ad.Fitted)
			errs = append(errs, (distance-rtt).Abs().Seconds()/rtt.Seconds())
		}
		if got := stat.Mean(errs, nil); got > .1 {
			t.Errorf("drift of %v s: mean error of Coordinate() after %d probes = %.3f, want at most 0.1", drift, probes, got)
		}
	}
}

// TestSettledFitDoesNotChaseJitter measures how far a member strays although its paths do not change. Its peers are
// close together, so jitter can push it far around them at little cost in error.
func TestSettledFitDoesNotChaseJitter(t *testing.T) {
	const (
		settling, measured = 200, 2000 // probes
		rtt, meanJitter    = 5 * time.Millisecond, 2 * time.Millisecond
		maxStep            = meanJitter / 20
	)
	r := rand.New(rand.NewPCG(7, 8))
	pool := landmarks(.005)
	c := newClient(t)
	var steps []float64
	for probe := range settling + measured {
		member := r.IntN(len(pool))
		ad := pool[member]
		ad.Height = r.Float64() / 10 // misleads Vivaldi, so that the member keeps using the fit
		jitter := time.Duration(r.ExpFloat64() * float64(meanJitter))
		before := c.Coordinate()
		update(t, c, member, ad, rtt+jitter)
		if probe >= settling {
			steps = append(steps, floats.Distance(before.Vec, c.Coordinate().Vec, 2))
		}
	}
	if got := time.Duration(stat.Mean(steps, nil) * float64(time.Second)); got > maxStep {
		t.Errorf("mean movement of Coordinate() in a probe = %v, want at most %v", got, maxStep)
	}
}
