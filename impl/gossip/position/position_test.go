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

	"tribune/impl/gossip/position"
)

// estimator is serf's client or ours.
type estimator interface {
	Coordinate() *coordinate.Coordinate
	Advertisement() position.Advertisement
	Update(name string, other position.Advertisement, rtt time.Duration) error
}

// stock adapts serf's unmodified client to estimator.
type stock struct{ *coordinate.Client }

func (s stock) Coordinate() *coordinate.Coordinate { return s.GetCoordinate() }

func (s stock) Advertisement() position.Advertisement {
	return position.Advertisement{Coordinate: *s.GetCoordinate()}
}

func (s stock) Update(name string, other position.Advertisement, rtt time.Duration) error {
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
	return stock{c}
}

// network is a table of round-trip times in seconds.
type network [][]float64

// internet places members at random points on a sphere with a radius of 100 ms, each with an access delay.
// A fifth of the pairs take a detour: their round trip is up to twice as long as their positions imply.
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

// sites returns members in three sites, 80 to 150 ms apart.
func sites(n int) network {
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

// probe makes every member probe a random one in each cycle, with 0.1 ms of jitter.
func (n network) probe(all []estimator, cycles int, advertised func(member int) position.Advertisement) {
	r := rand.New(rand.NewPCG(3, 4))
	for range cycles {
		for i := range all {
			if j := r.IntN(len(all)); j != i {
				rtt := time.Duration((n[i][j] + r.ExpFloat64()*.0001) * float64(time.Second))
				_ = all[i].Update(fmt.Sprint(j), advertised(j), rtt) // implausible coordinates are rejected
			}
		}
	}
}

// median returns the median relative error over the pairs of chosen members.
func (n network) median(all []estimator, chosen func(i int) bool) float64 {
	var errs []float64
	for i := range all {
		for j := range i {
			if chosen(i) && chosen(j) {
				d := all[i].Coordinate().DistanceTo(all[j].Coordinate()).Seconds()
				errs = append(errs, math.Abs(d-n[i][j])/n[i][j])
			}
		}
	}
	slices.Sort(errs)
	return errs[len(errs)/2]
}

func anyMember(int) bool { return true }

func TestErrorAgainstSerf(t *testing.T) {
	const n, cycles = 60, 600
	for _, c := range []struct {
		name   string
		truth  network
		share  int     // every share-th member is ours
		better float64 // the error must stay below serf's times this factor, plus slack
		slack  float64
	}{
		{"internet", internet(n), 1, .7, 0},
		{"internet, mixed", internet(n), 2, 1, 0},
		{"three sites", sites(n), 1, 1, .002},
		{"three sites, mixed", sites(n), 2, 1, .002},
	} {
		var all, old []estimator
		for i := range n {
			old = append(old, newSerfClient(t))
			if i%c.share == 0 {
				all = append(all, newClient(t))
			} else {
				all = append(all, newSerfClient(t))
			}
		}
		c.truth.probe(old, cycles, func(i int) position.Advertisement { return old[i].Advertisement() })
		c.truth.probe(all, cycles, func(i int) position.Advertisement { return all[i].Advertisement() })
		before := c.truth.median(old, anyMember)
		now := c.truth.median(all, anyMember)
		t.Logf("%s: serf %.4f, ours %.4f", c.name, before, now)
		if c.share > 1 {
			// Our members must not affect serf's members, apart from random noise.
			isSerf := func(i int) bool { return i%c.share != 0 }
			before, now := c.truth.median(old, isSerf), c.truth.median(all, isSerf)
			t.Logf("%s, among serf's members: %.4f, then %.4f", c.name, before, now)
			if now > before*1.2+c.slack {
				t.Errorf("%s: median error among serf's members = %.4f, want at most %.4f (%.4f without our members)",
					c.name, now, before*1.2+c.slack, before)
			}
		}
		if now > before*c.better+c.slack {
			t.Errorf("%s: median error = %.4f, want at most %.4f (serf's is %.4f)",
				c.name, now, before*c.better+c.slack, before)
		}
	}
}

func TestFalseCoordinates(t *testing.T) {
	const n, every = 60, 20
	truth := internet(n)
	r := rand.New(rand.NewPCG(5, 6))
	honest := func(i int) bool { return i%every != 0 }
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
	if e := truth.median(all, honest); e > .2 {
		t.Errorf("median error among the honest members = %.3f, want at most 0.2", e)
	}
}

func TestUpdateRejectsInvalidInput(t *testing.T) {
	good := newClient(t).Coordinate()
	changed := func(f func(c *coordinate.Coordinate)) *coordinate.Coordinate {
		c := good.Clone()
		f(c)
		return c
	}
	for _, c := range []struct {
		name  string
		other *coordinate.Coordinate
		rtt   time.Duration
	}{
		{"not a number", changed(func(c *coordinate.Coordinate) { c.Vec[0] = math.NaN() }), time.Millisecond},
		{"infinite", changed(func(c *coordinate.Coordinate) { c.Height = math.Inf(1) }), time.Millisecond},
		{"far", changed(func(c *coordinate.Coordinate) { c.Height = 100 }), time.Millisecond},
		{"two dimensions", changed(func(c *coordinate.Coordinate) { c.Vec = c.Vec[:2] }), time.Millisecond},
		{"negative", good, -1},
		{"long", good, 11 * time.Second},
	} {
		e := newClient(t)
		if e.Update("x", position.Advertisement{Coordinate: *c.other}, c.rtt) == nil {
			t.Errorf("Update() with %s = nil, want an error", c.name)
		}
		if got := e.Coordinate(); !slices.Equal(got.Vec, good.Vec) {
			t.Errorf("%s: Coordinate() = %v, want it unchanged", c.name, got)
		}
	}
}

// TestStepChange adds 50 ms to the paths of one member.
func TestStepChange(t *testing.T) {
	const n = 40
	truth := internet(n)
	var all []estimator
	for range n {
		all = append(all, newClient(t))
	}
	at := func(i int) *coordinate.Coordinate { return all[i].Coordinate() }
	advertised := func(i int) position.Advertisement { return all[i].Advertisement() }
	truth.probe(all, 400, advertised)
	for i := 1; i < n; i++ {
		truth[0][i] += .05
		truth[i][0] += .05
	}
	truth.probe(all, 60, advertised)
	sum := 0.0
	for i := 1; i < n; i++ {
		sum += math.Abs(at(0).DistanceTo(at(i)).Seconds()-truth[0][i]) / truth[0][i] / (n - 1)
	}
	if sum > .2 {
		t.Errorf("mean error 60 probes after the change = %.3f, want at most 0.2", sum)
	}
}

// TestWireFormat exchanges coordinates with serf's format.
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
	for _, advertised := range []position.Advertisement{{Coordinate: *c}, {Coordinate: *c, Fitted: fitted}} {
		var serfCoord coordinate.Coordinate
		roundTrip(advertised, &serfCoord)
		if !reflect.DeepEqual(serfCoord, *c) {
			t.Errorf("serf reads %+v, want %+v", serfCoord, *c)
		}
		var decoded position.Advertisement
		roundTrip(advertised, &decoded)
		if !reflect.DeepEqual(decoded, advertised) {
			t.Errorf("round trip of an Advertisement = %+v, want %+v", decoded, advertised)
		}
	}
	var decoded position.Advertisement
	roundTrip(c, &decoded)
	if !reflect.DeepEqual(decoded, position.Advertisement{Coordinate: *c}) {
		t.Errorf("serf's coordinate was decoded as %+v, want %+v", decoded, *c)
	}
}
