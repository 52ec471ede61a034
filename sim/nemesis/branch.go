package nemesis

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"tribune/sim"
)

// Branch changes a case from a moment on. Before it, the run is the same as without the branch, event by event.
// At that moment, all random streams are reseeded. Injections that have not begun get new targets and
// jitter; those in progress, or whose trigger has been hit, continue unchanged. So do the choices of the start, such as
// clock offsets, and any generator that the program has seeded itself. A branch after the fault phase takes only a seed.
type Branch struct {
	At      Duration `yaml:"at" takes:"positive" example:"12s"`
	Seed    uint64   `yaml:"seed" example:"7"`     // selects one of the futures
	For     Duration `yaml:"for" takes:"positive"` // the remaining length of the fault phase; 0: unchanged
	Replace bool     `yaml:"replace"`              // cancels the pending injections of earlier faults
	Faults  []Fault  `yaml:"faults"`               // further faults; their times count from At
}

// MaxBranches is the maximum number of branches of a case.
const MaxBranches = 100

// absoluteFaults returns the branch's faults, with times that count from the beginning of the run.
func (b Branch) absoluteFaults() []Fault {
	faults := slices.Clone(b.Faults)
	for i := range faults {
		faults[i].At.Duration += b.At.Duration
	}
	return faults
}

// faultID qualifies the ID of one of the branch's faults, so that it is unique within the case.
func (b Branch) faultID(id string) string { return fmt.Sprintf("%s of the branch at %v", id, b.At) }

// AllFaults returns the faults of a case and of its branches, with times that count from the beginning of the run.
func AllFaults(faults []Fault, branches []Branch) []Fault {
	for _, b := range branches {
		faults = slices.Concat(faults, b.absoluteFaults())
	}
	return faults
}

// End returns the end of the fault phase of a case with the given duration.
func End(duration time.Duration, branches []Branch) time.Duration {
	for _, b := range slices.Backward(branches) {
		if b.For.Duration > 0 {
			return b.At.Duration + b.For.Duration
		}
	}
	return duration
}

// Reseeds converts the branches of a case for sim.Options.Branches. Each resulting seed derives from the
// previous one (at first, the run's seed) and from the branch's At and Seed.
func Reseeds(seed uint64, branches []Branch) []sim.Branch {
	var all []sim.Branch
	for _, b := range branches {
		seed = sim.Stream(seed, fmt.Sprintf("branch %d %d", b.At.Duration, b.Seed)).Uint64()
		all = append(all, sim.Branch{At: b.At.Duration, Seed: seed})
	}
	return all
}

// Reseeded returns a copy of branches that reseeds the run at the time at, and keeps the faults. The seed, which
// must not be 0, selects one of the futures.
func Reseeded(branches []Branch, at time.Duration, seed uint64) []Branch {
	branches = slices.Clone(branches)
	i, found := slices.BinarySearchFunc(branches, at, func(b Branch, at time.Duration) int {
		return cmp.Compare(b.At.Duration, at)
	})
	if found {
		branches[i].Seed += seed
		return branches
	}
	return slices.Insert(branches, i, Branch{At: Duration{Duration: at}, Seed: seed})
}

// CheckBranches returns the first error in the branches of a case as a *Problem, whose Field is a path such as
// branches[0].at. It does not check their faults: Topology.Check does.
func CheckBranches(branches []Branch, duration time.Duration) error {
	if len(branches) > MaxBranches {
		return &Problem{"branches", fmt.Sprintf("branches: %d exceeds the limit of %d", len(branches), MaxBranches)}
	}
	for i, b := range branches {
		fail := func(key, format string, args ...any) error {
			return &Problem{fmt.Sprintf("branches[%d]%s", i, key), fmt.Sprintf(format, args...)}
		}
		switch end := End(duration, branches[:i]); {
		case b.At.Duration <= 0:
			return fail("", "a branch needs at, a positive time such as 12s")
		case i > 0 && b.At.Duration <= branches[i-1].At.Duration:
			return fail(".at", "at: %v is not after the previous branch, at %v", b.At, branches[i-1].At)
		case b.For.Duration < 0:
			return fail(".for", "for: %v is negative", b.For)
		case b.At.Duration >= end && (b.For.Duration > 0 || b.Replace || len(b.Faults) > 0):
			return fail(".at", "at: the fault phase has ended at %v, so a branch at %v takes only a seed", end, b.At)
		case b.For.Duration > 0 && b.For.Duration > duration-b.At.Duration:
			return fail(".for", "for: %v after %v is beyond the duration, %v; a branch cannot extend it", b.For, b.At,
				duration)
		}
	}
	return nil
}

// GenerateInjections is like Draw for a case with branches. The result keeps all injections of Draw, even those that a
// branch cancels, since omitting one could change the run before the branch: a goroutine waits for each timed one.
func (c Topology) GenerateInjections(faults []Fault, seed uint64, duration time.Duration,
	branches []Branch) []Injection {
	all := c.Draw(faults, seed, duration)
	for i, reseed := range Reseeds(seed, branches) {
		b := branches[i]
		var next []Injection
		for j, s := range all {
			if s.Until != 0 || s.On == "" && s.Begin < reseed.At {
				continue
			}
			all[j].Until = reseed.At
			if !b.Replace {
				next = append(next, c.regenerate(s, reseed.At, sim.Stream(reseed.Seed, "planner "+s.name())))
			}
		}
		for _, s := range c.Draw(b.absoluteFaults(), reseed.Seed, duration) {
			s.ID = b.faultID(s.ID)
			next = append(next, s)
		}
		for j := range next {
			next[j].From = reseed.At
		}
		all = slices.DeleteFunc(all, func(s Injection) bool { return s.From > 0 && s.cancelled() })
		all = append(all, next...)
	}
	slices.SortStableFunc(all, func(a, b Injection) int { return cmp.Compare(a.Begin, b.Begin) })
	return all
}

// regenerate chooses new nodes and new jitter for an injection that has not begun before the time at.
func (c Topology) regenerate(s Injection, at time.Duration, r *rand.Rand) Injection {
	if s.Stagger.Duration > 0 {
		return s // its turns keep their order and distance
	}
	c.pickNodes(&s, r)
	jitter := s.Jitter.Duration
	due := s.At.Duration + time.Duration(s.Turn)*s.Every.Duration
	switch earliest := max(due, at); {
	case jitter <= 0:
	case s.On != "":
		s.Later = saturatingAdd(s.After.Duration, time.Duration(r.Int64N(int64(jitter))))
	case earliest < due+jitter:
		s.Begin = earliest + time.Duration(r.Int64N(int64(due+jitter-earliest)))
	}
	return s
}

// cancelled reports whether s is a timed injection that a branch cancels before it begins.
func (s Injection) cancelled() bool { return s.On == "" && s.Until != 0 }

// armedAt reports whether a hit of the injection's trigger counts at a time.
func (s Injection) armedAt(now time.Duration) bool {
	return now >= max(s.Begin, s.From) && (s.Until == 0 || now < s.Until)
}

// branchSuffix describes the branches between which a triggered injection is armed.
func (s Injection) branchSuffix() string {
	switch {
	case s.From > 0 && s.Until > 0:
		return fmt.Sprintf(", between the branches at %v and %v", s.From, s.Until)
	case s.From > 0:
		return fmt.Sprintf(", after the branch at %v", s.From)
	case s.Until > 0:
		return fmt.Sprintf(", before the branch at %v", s.Until)
	}
	return ""
}

// DescribeBranches describes branches in a sentence; without any it returns "".
func DescribeBranches(branches []Branch) string {
	if len(branches) == 0 {
		return ""
	}
	times := make([]string, len(branches))
	for i, b := range branches {
		times[i] = b.At.String()
	}
	return fmt.Sprintf("The run branches, with other random numbers, at %s.\n", strings.Join(times, ", "))
}
