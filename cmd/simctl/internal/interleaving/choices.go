package interleaving

import (
	"cmp"
	"fmt"
	"slices"

	"tribune/sim/detrt"
)

// Choices describes the random choices without which a run with the given steps would not fail. avoids reports whether
// a variation makes the failure go away.
func Choices(steps []detrt.Step, avoids func(detrt.Variation) bool) (causes []string) {
	const salts = 12 // a toss of a coin is missed once in 4096 times
	for source, text := range [...]string{
		detrt.Selects: "the choice of a select among its ready cases",
		detrt.Hashes:  "the order of a map",
		detrt.Numbers: "a random number",
		detrt.Timing:  "the exact time that operations take",
	} {
		for salt := range uint64(salts) {
			if v := (detrt.Variation{Source: detrt.Source(source), Salt: salt + 1}); avoids(v) {
				causes = append(causes, text+locate(steps, v, avoids))
				break
			}
		}
	}
	return causes
}

// locate bisects the places at which a variation has an effect. It returns "" if no single one avoids the failure.
func locate(steps []detrt.Step, v detrt.Variation, avoids func(detrt.Variation) bool) string {
	draws := slices.DeleteFunc(slices.Clone(steps), func(s detrt.Step) bool {
		return s.Kind != detrt.Draws || detrt.Source(s.Value) != v.Source
	})
	slices.SortFunc(draws, func(a, b detrt.Step) int { return cmp.Compare(a.PC, b.PC) })
	suffice := func(some []detrt.Step) bool {
		v.From, v.To = some[0].PC, some[len(some)-1].PC
		return avoids(v)
	}
	for len(draws) > 1 {
		if half := len(draws) / 2; suffice(draws[half:]) {
			draws = draws[half:]
		} else {
			draws = draws[:half]
		}
	}
	if len(draws) == 0 || !suffice(draws) {
		return ""
	}
	return fmt.Sprint(", at ", draws[0].Site)
}
