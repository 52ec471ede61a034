package position

import (
	"math"
	"slices"

	"github.com/hashicorp/serf/coordinate"
	"gonum.org/v1/gonum/blas"
	"gonum.org/v1/gonum/blas/blas64"
	"gonum.org/v1/gonum/lapack/lapack64"
)

const (
	dimensions = 8 // as in serf
	unknowns   = dimensions + 1

	maxPeers    = 64  // the coordinate is fitted to at most this many members
	settleAfter = 100 // probes until the coordinate is taken to have found its place

	stepSize        = .2  // fraction of each Gauss-Newton step that is applied
	minDamping      = .01 // least Levenberg damping factor, relative to the sum of weights
	outlierResidual = .15 // relative residual at which a peer's weight is halved

	// Round trips shorter than minRTT seconds are weighted as if they took minRTT. Every coarseEvery-th step
	// uses coarseMinRTT instead, which weakens the pull of nearby members so that they can move as a group.
	minRTT       = .003
	coarseMinRTT = .05
	coarseEvery  = 4

	gravityRho = 150   // as in serf: the larger it is, the weaker the pull to the origin
	heightMin  = 10e-6 // as in serf

	// After this many residuals in a row with the same sign and a large median, older probes are dropped,
	// because this member's network paths have probably changed.
	shiftWindow = 8
)

// fit solves for the coordinate that best explains the last probes: after each probe past the warm-up, it takes one
// damped Gauss-Newton step on the relative residuals. It uses the Cauchy loss, which limits the
// influence of paths that violate the triangle inequality, and of members with false coordinates.
type fit struct {
	vec       [dimensions]float64
	offset    float64 // serf's height and adjustment together
	peers     []peer
	probes    int       // number of probes so far
	residuals []float64 // the last relative residuals, signed; at most shiftWindow
	meanError float64   // mean absolute relative residual over the peers, each capped at errorMax
}

// peer is a probed member.
type peer struct {
	name      string
	vec       [dimensions]float64
	offset    float64
	rtts      [3]float64 // the last round trips, newest first
	count     int        // number of valid entries in rtts
	rtt       float64    // their median
	lastProbe int        // value of fit.probes when it was last probed
}

func (f *fit) start(c *coordinate.Coordinate) {
	copy(f.vec[:], c.Vec)
	f.offset = c.Height + c.Adjustment
}

// coordinate converts the fit to serf's format. It splits the offset into a height and an adjustment,
// since a height cannot be negative.
func (f *fit) coordinate(estimatedError float64) *coordinate.Coordinate {
	height := max(f.offset, heightMin)
	return &coordinate.Coordinate{
		Vec: slices.Clone(f.vec[:]), Error: estimatedError, Height: height, Adjustment: f.offset - height,
	}
}

func (f *fit) distance(to *coordinate.Coordinate) float64 {
	return f.coordinate(0).DistanceTo(to).Seconds()
}

func (f *fit) forget(name string) {
	f.peers = slices.DeleteFunc(f.peers, func(p peer) bool { return p.name == name })
}

func (f *fit) addProbe(name string, c *coordinate.Coordinate, rtt float64) {
	f.probes++
	f.detectShift((rtt - f.distance(c)) / max(rtt, minRTT))
	i := slices.IndexFunc(f.peers, func(p peer) bool { return p.name == name })
	switch {
	case i >= 0:
	case len(f.peers) < maxPeers:
		i = len(f.peers)
		f.peers = append(f.peers, peer{name: name})
	default:
		i = 0
		for k := range f.peers {
			if f.peers[k].lastProbe < f.peers[i].lastProbe {
				i = k
			}
		}
		f.peers[i] = peer{name: name}
	}
	p := &f.peers[i]
	copy(p.vec[:], c.Vec)
	p.offset = c.Height + c.Adjustment
	p.lastProbe = f.probes
	copy(p.rtts[1:], p.rtts[:])
	p.rtts[0] = rtt
	p.count = min(p.count+1, len(p.rtts))
	sorted := p.rtts
	slices.Sort(sorted[:p.count])
	p.rtt = sorted[p.count/2]
}

// settled reports whether the coordinate has had the time to find its place. Until then, large residuals are normal.
func (f *fit) settled() bool { return f.probes > settleAfter }

// detectShift drops old probes once the last residuals show that the member's own paths have changed.
func (f *fit) detectShift(residual float64) {
	if !f.settled() {
		return
	}
	f.residuals = append(f.residuals, residual)
	if len(f.residuals) > shiftWindow {
		f.residuals = slices.Delete(f.residuals, 0, 1)
	}
	if len(f.residuals) < shiftWindow {
		return
	}
	sorted := slices.Sorted(slices.Values(f.residuals))
	mixed := sorted[0] < 0 && sorted[shiftWindow-1] > 0
	if mixed || math.Abs(sorted[shiftWindow/2]) < max(.05, 1.5*f.meanError) {
		return
	}
	f.residuals = f.residuals[:0]
	f.peers = slices.DeleteFunc(f.peers, func(p peer) bool { return p.lastProbe+shiftWindow <= f.probes })
	for i := range f.peers {
		f.peers[i].count = 1
		f.peers[i].rtt = f.peers[i].rtts[0]
	}
}

// step takes one Gauss-Newton step, and applies gravity.
func (f *fit) step() {
	if len(f.peers) == 0 {
		return
	}
	floor := minRTT
	if f.probes%coarseEvery == 0 {
		floor = coarseMinRTT
	}
	var a [unknowns * unknowns]float64
	var b [unknowns]float64
	var weightSum, errSum float64
	for i := range f.peers {
		p := &f.peers[i]
		gradient, euclidean := f.gradient(p)
		residual := p.rtt - f.offset - p.offset - euclidean
		scale := max(p.rtt, floor)
		weight := 1 / (scale*scale*outlierResidual*outlierResidual + residual*residual)
		weightSum += weight
		errSum += min(math.Abs(residual)/p.rtt, errorMax)
		for x := range unknowns {
			b[x] += weight * gradient[x] * residual
			for y := x; y < unknowns; y++ {
				a[x*unknowns+y] += weight * gradient[x] * gradient[y]
			}
		}
	}
	f.meanError = errSum / float64(len(f.peers))
	damping := f.damping()
	for x := range unknowns {
		a[x*unknowns+x] += damping * weightSum
	}
	if !solve(&a, &b) {
		return
	}
	squaredNorm := 0.0
	for x := range f.vec {
		f.vec[x] += stepSize * b[x]
		squaredNorm += f.vec[x] * f.vec[x]
	}
	pull := min(math.Sqrt(squaredNorm)/(gravityRho*gravityRho), .1)
	for x := range f.vec {
		f.vec[x] *= 1 - pull
	}
	f.offset += stepSize * b[dimensions]
}

// damping returns the Levenberg damping factor. The residuals of a settled coordinate are mostly jitter, which it must
// not chase, so the factor grows with them. Its bound lets the coordinate still follow a change of paths.
func (f *fit) damping() float64 {
	if !f.settled() {
		return minDamping
	}
	return minDamping + min(f.meanError, outlierResidual)
}

// gradient returns the derivative of the distance to a peer with respect to this member's coordinate, and the
// Euclidean part of that distance.
func (f *fit) gradient(p *peer) (gradient [unknowns]float64, euclidean float64) {
	gradient[dimensions] = 1
	for x := range f.vec {
		gradient[x] = f.vec[x] - p.vec[x]
		euclidean += gradient[x] * gradient[x]
	}
	euclidean = math.Sqrt(euclidean)
	for x := range f.vec {
		// At the same point there is no direction, so only the offset can change.
		gradient[x] /= max(euclidean, shortestRTT)
	}
	return gradient, euclidean
}

// solve replaces b by the solution of a x = b. a is symmetric, and only its upper triangle is read.
// It reports false if a is not positive definite.
func solve(a *[unknowns * unknowns]float64, b *[unknowns]float64) bool {
	t, ok := lapack64.Potrf(blas64.Symmetric{N: unknowns, Stride: unknowns, Data: a[:], Uplo: blas.Upper})
	if ok {
		lapack64.Potrs(t, blas64.General{Rows: unknowns, Cols: 1, Stride: 1, Data: b[:]})
	}
	return ok
}
