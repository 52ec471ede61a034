// Package position estimates network coordinates: points whose distance predicts the
// round-trip time between two members. The wire format is serf's.
//
// A Client runs two estimators on the same probes. Vivaldi (F. Dabek et al., 2004), as
// serf implements it, corrects the coordinate a little after each probe. The fit (fit.go)
// solves for the coordinate that best matches the round trips to up to 64 recently probed members.
// The fit is more accurate on the Internet, Vivaldi in clusters with a few sites of many members.
// A member uses the estimator that predicted its recent round trips better, with hysteresis.
//
// Over time the fitted coordinates of a pool drift away from Vivaldi's, and the distance between one of each kind
// means little. So a member that joins or restarts in a pool that mostly uses the fit begins with the fit too.
//
// A member advertises Vivaldi's coordinate, and the fit's while that is in use (Advertisement). Vivaldi is updated
// only with the other members' Vivaldi coordinates, as in a cluster of unmodified serf members: fitted
// coordinates would disturb it.
//
// `simctl evaluate coordinates` measures both.
package position

import (
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/serf/coordinate"
)

const (
	// maxDistance is the greatest plausible distance from the origin, in seconds.
	maxDistance = 10
	// The overestimate that Vivaldi sees in one probe is capped at maxProbeError seconds or the round-trip time,
	// whichever is greater. This limits the influence of a member with a false coordinate.
	maxProbeError = 1
	// shortestRTT is the lower bound on a round trip, in seconds, since a coarse clock may measure 0.
	shortestRTT = 1e-6

	// warmUp is the number of probes in which Vivaldi finds the fit's starting point. A newcomer to a pool that
	// already uses the fit needs only newcomerWarmUp, since the others have found their places.
	warmUp         = 100
	newcomerWarmUp = 4

	// compareWindow is the maximum number of probes on which the estimators are compared, and
	// minCompared the number needed for a first choice.
	compareWindow = 64
	minCompared   = 20
	// compareEvery is the number of probes between two choices.
	compareEvery = 4
	// switchRatio adds hysteresis: Vivaldi replaces the fit only if its error is below this fraction of the fit's.
	switchRatio = .8

	errorMax = 1.5 // serf's upper bound on a coordinate's error
)

// Advertisement holds the coordinates that a member advertises.
type Advertisement struct {
	// Coordinate is Vivaldi's.
	coordinate.Coordinate
	// Fitted is the fit's coordinate, or nil while the member uses Vivaldi's. serf's members ignore it.
	Fitted *coordinate.Coordinate `codec:",omitempty"`
}

// active returns the coordinate that the member uses.
func (a *Advertisement) active() *coordinate.Coordinate {
	if a.Fitted != nil {
		return a.Fitted
	}
	return &a.Coordinate
}

// Client estimates the coordinate of one member.
type Client struct {
	mu      sync.Mutex // guards the fields below; Resets relies on vivaldi's own lock
	vivaldi *coordinate.Client
	fit     fit
	started bool // the warm-up is over: the fit has its starting point
	fitted  bool // the fit's coordinate is in use
	probes  int  // number of accepted probes so far
	// fittedProbes is how many of them reached a member that uses the fit.
	fittedProbes int
	// Relative errors of the last predictions, oldest first.
	vivaldiErrors, fitErrors []float64
}

// NewClient returns a client at the origin.
func NewClient() (*Client, error) {
	v, err := coordinate.NewClient(coordinate.DefaultConfig())
	if err != nil {
		return nil, err
	}
	return &Client{vivaldi: v}, nil
}

// Coordinate returns the member's current coordinate.
func (c *Client) Coordinate() *coordinate.Coordinate {
	c.mu.Lock()
	defer c.mu.Unlock()
	ad := c.advertisementLocked()
	return ad.active()
}

// Advertisement returns the coordinates to advertise to the other members.
func (c *Client) Advertisement() Advertisement {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.advertisementLocked()
}

func (c *Client) advertisementLocked() Advertisement {
	a := Advertisement{Coordinate: *c.vivaldi.GetCoordinate()}
	if c.fitted {
		a.Fitted = c.fit.coordinate(a.Error)
	}
	return a
}

// Fitted reports whether the coordinate is the fit's, not Vivaldi's.
func (c *Client) Fitted() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.fitted
}

// Resets counts how often Vivaldi's coordinate became invalid and was reset to the origin.
func (c *Client) Resets() int { return c.vivaldi.Stats().Resets }

// Forget drops the stored round trips and coordinate of a member.
func (c *Client) Forget(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.vivaldi.ForgetNode(name)
	c.fit.forget(name)
}

// Update takes the result of a probe: what the other member advertised and the round-trip time. It
// returns an error if it ignored the result.
func (c *Client) Update(name string, ad Advertisement, rtt time.Duration) error {
	other := ad.active()
	if !plausible(&ad.Coordinate) || !plausible(other) {
		return errors.New("coordinate is too far from the origin, or is NaN")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	seconds := max(rtt.Seconds(), shortestRTT)
	local := c.vivaldi.GetCoordinate()
	if !local.IsCompatibleWith(&ad.Coordinate) || !local.IsCompatibleWith(other) {
		return errors.New("dimensions aren't compatible")
	}
	expected := local.DistanceTo(&ad.Coordinate).Seconds()
	boundedRTT := rtt
	if limit := max(seconds, maxProbeError); expected-seconds > limit {
		boundedRTT = time.Duration((expected - limit) * float64(time.Second))
	}
	if _, err := c.vivaldi.Update(name, &ad.Coordinate, boundedRTT); err != nil {
		return err
	}
	c.probes++
	if ad.Fitted != nil {
		c.fittedProbes++
	}
	if c.started {
		c.vivaldiErrors = appendWindow(c.vivaldiErrors, math.Abs(local.DistanceTo(other).Seconds()-seconds)/seconds)
		c.fitErrors = appendWindow(c.fitErrors, math.Abs(c.fit.distance(other)-seconds)/seconds)
	}
	c.fit.addProbe(name, other, seconds)
	switch {
	case c.started:
		c.fit.step()
		c.choose()
	case c.probes >= newcomerWarmUp && c.poolUsesFit():
		c.startFit()
		c.fitted = true
	case c.probes == warmUp:
		c.startFit()
	}
	return nil
}

// poolUsesFit reports whether most probes have reached a member that uses the fit. A few such members are not enough: many
// newcomers would then follow each other, before any of them has found its place.
func (c *Client) poolUsesFit() bool { return 2*c.fittedProbes > c.probes }

// startFit ends the warm-up.
func (c *Client) startFit() {
	c.fit.start(c.vivaldi.GetCoordinate())
	c.started = true
}

// choose compares the estimators by their median errors.
func (c *Client) choose() {
	if len(c.fitErrors) < minCompared || c.probes%compareEvery != 0 {
		return
	}
	fit, vivaldi := median(c.fitErrors), median(c.vivaldiErrors)
	if c.fitted {
		c.fitted = vivaldi >= switchRatio*fit
	} else {
		c.fitted = fit < vivaldi
	}
}

// plausible reports whether a coordinate is within maxDistance of the origin, in the L1 norm.
func plausible(c *coordinate.Coordinate) bool {
	sum := math.Abs(c.Height) + math.Abs(c.Adjustment)
	for _, x := range c.Vec {
		sum += math.Abs(x)
	}
	return sum <= maxDistance // false for NaN
}

func appendWindow(errs []float64, e float64) []float64 {
	if len(errs) == compareWindow {
		copy(errs, errs[1:])
		errs[compareWindow-1] = e
		return errs
	}
	return append(errs, e)
}

func median(values []float64) float64 {
	var buf [compareWindow]float64
	sorted := buf[:copy(buf[:], values)]
	slices.Sort(sorted)
	return sorted[len(sorted)/2]
}
