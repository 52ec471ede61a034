package harness

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// Bounds limit the cases that a search generates; System.Faults configures their faults. A pair is
// a minimum and a maximum. If a field is zero, all cases use the System's setting or the default.
type Bounds struct {
	Clients  [2]int
	Duration [2]time.Duration // length of the fault phase
	Every    [2]time.Duration // mean pause before each operation of a client
	Faults   [2]int           // number of faults; if the minimum is 0, half of the cases have none

	Network  []string         // names of network models to choose from
	Sync     [2]time.Duration // median time of an fsync
	Skew     [2]time.Duration // maximum clock offset in either direction; half of the cases have no skew
	Schedule []string         // goroutine schedules to choose from: shuffle, walk, pct[:DEPTH[:WINDOW]]
}

// Surroundings is the name under which a [Case] embeds its [Environment].
type Surroundings = Environment

// Environment holds a case's workload rate and world settings. For a zero field, the System's setting or the
// default applies.
type Environment struct {
	Every    nemesis.Duration `yaml:"every"`    // mean pause before each operation of a client
	Network  string           `yaml:"network"`  // network model
	Sync     nemesis.Duration `yaml:"sync"`     // median time of an fsync
	Skew     nemesis.Duration `yaml:"skew"`     // maximum clock offset in either direction
	Schedule sim.Schedule     `yaml:"schedule"` // order in which goroutines run
}

// maxFaults is the upper limit of Bounds.Faults.
const maxFaults = 100

func (b Bounds) validate() error {
	errs := []error{validateRange("Clients", b.Clients, 1, maxMachines),
		validateRange("Faults", b.Faults, 0, maxFaults)}
	for _, d := range []struct {
		field string
		pair  [2]time.Duration
	}{{"Duration", b.Duration}, {"Every", b.Every}, {"Sync", b.Sync}, {"Skew", b.Skew}} {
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
func (b Bounds) generate(c *Case, number uint64) {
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
	setDuration("sync", b.Sync, &c.Sync.Duration)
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

// faults generates the faults of a case.
func (b Bounds) faults(number uint64, c Case, m nemesis.Mix) []nemesis.Fault {
	r := sim.Stream(number, "faults")
	if b.Faults[1] == 0 {
		return nemesis.Random(r, c.Duration.Duration, m)
	}
	n := nemesis.Uniform(sim.Stream(number, "draw faults"), b.Faults[0], b.Faults[1])
	return nemesis.RandomN(r, n, c.Duration.Duration, m)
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

// withEnvironment returns the system with the Every, Network and Sync of env applied.
func (s System) withEnvironment(env Environment) System {
	if env.Every.Duration > 0 {
		s.Every = env.Every.Duration
	}
	if env.Network != "" {
		s.Network = env.Network
	}
	if env.Sync.Duration > 0 {
		s.Disk.Sync = netmodel.LogNormal(env.Sync.Duration, 0.4)
	}
	return s
}

// validate returns an error for an invalid environment.
func (e Environment) validate() error {
	var err error
	if e.Network != "" {
		_, err = netmodel.Named(e.Network)
	}
	return errors.Join(withPath("network", err), withPath("schedule", e.Schedule.Check()),
		withPath("every", notNegative("every", e.Every.Duration)),
		withPath("sync", notNegative("sync", e.Sync.Duration)),
		withPath("skew", notNegative("skew", e.Skew.Duration)))
}

// clock returns the initial clock of a node.
func (c Case) clock(node string) sim.Clock {
	offset, _ := nemesis.Clock(c.Seed, node, c.Skew.Duration, nil)
	return sim.Clock{Skew: offset}
}
