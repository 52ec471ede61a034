package harness

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"tribune/harness/internal/hazard"
	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// Bounds limit the cases that a search generates; System.Faults configures their faults. A pair is
// a minimum and a maximum. If a field is zero, all cases use the System's setting or the default, except that some
// of them have each [Hazard]. Without Skew the clocks have no skew, and without Schedule the schedule is shuffle.
//
// Both bounds of a duration must be positive and at most 24 h. A number of faults is at most 100. With bounds for Sync, Write,
// Stagger, Compute or Stall, every case has that setting.
type Bounds struct {
	Clients  [2]int
	Duration [2]time.Duration // length of the fault phase
	Every    [2]time.Duration // mean pause before each operation of a client
	Faults   [2]int           // number of faults; if the minimum is 0, half of the cases have none

	Network  []string         // names of network models to choose from
	Skew     [2]time.Duration // maximum clock offset in either direction; half of the cases have no skew
	Schedule []string         // goroutine schedules to choose from: shuffle, walk, pct[:DEPTH[:WINDOW]]

	// Exclude lists the hazards that no case has. The fields below limit the others.
	Exclude []Hazard

	Sync, Write    [2]time.Duration // DiskLatency: median time of an fsync, and of a write
	Stagger        [2]time.Duration // StaggeredStarts: see Environment.Stagger
	Compute, Stall [2]time.Duration // ComputationTime: see the fields of Environment
	Outage         [2]time.Duration // LongOutages: the length of an outage, which half of the cases have
	// FileCrashes, GoalCrashes, ClientFaults, Actions and SidecarFaults are the numbers of such faults, which count toward
	// Faults. If a minimum is 0, half of the cases have none.
	FileCrashes, GoalCrashes, ClientFaults, Actions, SidecarFaults [2]int
}

func (b Bounds) validate() error {
	errs := []error{validateRange("Clients", b.Clients, 1, maxMachines),
		validateRange("Faults", b.Faults, 0, hazard.MaxFaults),
		validateRange("FileCrashes", b.FileCrashes, 0, hazard.MaxFaults),
		validateRange("GoalCrashes", b.GoalCrashes, 0, hazard.MaxFaults),
		validateRange("ClientFaults", b.ClientFaults, 0, hazard.MaxFaults),
		validateRange("Actions", b.Actions, 0, hazard.MaxFaults),
		validateRange("SidecarFaults", b.SidecarFaults, 0, hazard.MaxFaults),
		validateRange("Compute", b.Compute, 1, maxCompute),
		b.validateExclude()}
	for _, d := range []struct {
		field string
		pair  [2]time.Duration
	}{{"Duration", b.Duration}, {"Every", b.Every}, {"Sync", b.Sync}, {"Skew", b.Skew}, {"Write", b.Write},
		{"Stagger", b.Stagger}, {"Stall", b.Stall}, {"Outage", b.Outage}} {
		errs = append(errs, validateRange(d.field, d.pair, 1, 24*time.Hour))
	}
	for _, name := range b.Network {
		_, err := netmodel.Named(name)
		errs = append(errs, err)
	}
	for _, text := range b.Schedule {
		_, err := sim.ParseSchedule(text)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// validateExclude returns an error for an unknown hazard, and for one that is both excluded and bounded.
func (b Bounds) validateExclude() error {
	bounded := map[Hazard]bool{
		DiskLatency:     b.Sync[1] > 0 || b.Write[1] > 0,
		FileCrashes:     b.FileCrashes[1] > 0,
		StaggeredStarts: b.Stagger[1] > 0,
		ComputationTime: b.Compute[1] > 0 || b.Stall[1] > 0,
		LongOutages:     b.Outage[1] > 0,
		ClientFaults:    b.ClientFaults[1] > 0,
		OperatorActions: b.Actions[1] > 0,
		GoalCrashes:     b.GoalCrashes[1] > 0,
		SidecarFaults:   b.SidecarFaults[1] > 0,
	}
	for _, h := range b.Exclude {
		if !slices.Contains(Hazards(), h) {
			return fmt.Errorf("field Bounds.Exclude: there is no hazard %q; there are %q", h, Hazards())
		}
		if bounded[h] {
			return fmt.Errorf("field Bounds.Exclude names %q, for which another field sets bounds: leave one out", h)
		}
	}
	return nil
}

// validateRange validates a minimum and a maximum. Two zeros mean that there are no bounds.
func validateRange[T cmp.Ordered](field string, pair [2]T, lo, hi T) error {
	var none [2]T
	if pair != none && (pair[0] < lo || pair[0] > pair[1] || pair[1] > hi) {
		return fmt.Errorf("field Bounds.%s is %v: give a minimum and a maximum, between %v and %v", field, pair,
			lo, hi)
	}
	return nil
}

// generate sets the bounded fields of the case with the given number, except its faults. Each value has its own
// random stream, so that removing a bound leaves all other values unchanged.
func (b Bounds) generate(c *Case, number uint64, s System) {
	stream := func(name string) *rand.Rand { return sim.Stream(number, "draw "+name) }
	setDuration := func(name string, limits [2]time.Duration, dst *time.Duration) {
		if limits[1] > 0 {
			*dst = nemesis.LogUniform(stream(name), limits[0], limits[1]).Round(time.Microsecond)
		}
	}
	if b.Clients[1] > 0 {
		c.Clients = nemesis.Uniform(stream("clients"), b.Clients[0], b.Clients[1])
	}
	setDuration("duration", b.Duration, &c.Duration.Duration)
	setDuration("every", b.Every, &c.Every.Duration)
	b.generateTiming(c, number, s)
	if stream("whether clocks agree").IntN(2) == 0 {
		setDuration("skew", b.Skew, &c.Skew.Duration)
	}
	if len(b.Network) > 0 {
		c.Network = b.Network[stream("network").IntN(len(b.Network))]
	}
	if len(b.Schedule) > 0 {
		c.Schedule, _ = sim.ParseSchedule(b.Schedule[stream("schedule").IntN(len(b.Schedule))]) // checked by validate
	}
}

// vary adjusts a variation of a case to the bounds on the number of faults, and sometimes gives it the
// number of clients and the environment of a fresh case.
func (b Bounds) vary(number uint64, c *Case, fresh Case) {
	r := sim.Stream(number, "vary surroundings")
	if r.IntN(3) == 0 {
		c.Clients = fresh.Clients
		c.Surroundings = fresh.Surroundings
	}
	if b.Faults[1] > 0 {
		c.Faults = nemesis.Within(r, c.Faults, fresh.Faults, b.Faults[0], b.Faults[1])
	}
}
