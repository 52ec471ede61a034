package mutantcmd

import (
	"math"
	"path/filepath"
	"slices"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/cmd/simctl/internal/scoring"
	"tribune/scenarios/mutants"
	"tribune/scenarios/plan/draw"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
)

// affinity returns a function that tells how much a storm resembles the scenario that was written for a mutant: the
// cosine of their traits, where a trait weighs more if fewer storms have it.
func affinity(dir string, all []mutants.Mutant, storms []scoring.Run) (func(n int, r scoring.Run) float64, error) {
	byFile := map[string][]string{}
	for _, m := range all {
		if byFile[m.Scenario] == nil {
			s, err := cmdline.Load([]string{filepath.Join(dir, m.Scenario)}, 0)
			if err != nil {
				return nil, err
			}
			byFile[m.Scenario] = traits(*s[0])
		}
	}
	bySeed, count := map[uint64][]string{}, map[string]int{}
	for _, r := range storms {
		bySeed[r.Order.Seed] = traits(draw.Scenario(r.Order.Scenario, r.Order.Seed))
		for _, trait := range bySeed[r.Order.Seed] {
			count[trait]++
		}
	}
	return func(n int, r scoring.Run) float64 {
		var shared, total float64
		for _, trait := range bySeed[r.Order.Seed] {
			weight := math.Pow(math.Log(float64(len(storms)+1)/float64(count[trait])), 2)
			if total += weight; slices.Contains(byFile[all[n].Scenario], trait) {
				shared += weight
			}
		}
		return shared / math.Sqrt(total)
	}, nil
}

// closestFocus returns the focus whose storms most resemble the scenario that was written for a mutant.
func closestFocus(dir string, m mutants.Mutant, storm spec.Scenario) (string, error) {
	const seeds = 200 // about four for each focus
	storm.Focus = spec.FocusEach
	storms := make([]scoring.Run, seeds)
	for i := range storms {
		storms[i].Order = runner.Order{Scenario: storm, Seed: uint64(i + 1)}
	}
	suits, err := affinity(dir, []mutants.Mutant{m}, storms)
	if err != nil {
		return "", err
	}
	best, total := "", map[string]float64{}
	for _, r := range storms {
		if focus := draw.Scenario(storm, r.Order.Seed).Focus; focus != spec.FocusBroad && focus != spec.FocusVariation {
			if total[focus] += suits(0, r); total[focus] > total[best] {
				best = focus
			}
		}
	}
	return best, nil
}

// traits returns the kinds of clients, faults and settings that a scenario has, each once.
func traits(s spec.Scenario) []string {
	all := append([]string{"encryption " + s.Agent.Encryption, "reads " + s.Workload.Reads, "via " + s.Workload.Via},
		s.AuditNames()...)
	if s.IsStepwise() { // its steps are those of the fuzzers
		all = append(slices.Concat(all, s.Stepwise.Kinds), "steps", spec.Fuzzers)
	}
	for group, size := range s.Workload.Groups {
		if size > 0 {
			all = append(all, group)
		}
	}
	for _, f := range s.Faults {
		all = append(all, f.Kind, f.Kind+" of "+f.Target, "on "+f.On)
	}
	for trait, has := range map[string]bool{
		"datacenters": len(s.Datacenters) > 1, "join once": s.Agent.JoinOnce, "stick": s.Workload.Stick,
		"behind": s.Checks.Behind.Duration > 0, "bounds": s.Checks.Bounds == spec.Holds,
		"max_stale": s.Workload.MaxStale.Duration > 0, "slow disks": s.Disk.Sync.Milliseconds() > 25,
	} {
		if has {
			all = append(all, trait)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
