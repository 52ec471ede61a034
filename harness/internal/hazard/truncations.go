package hazard

import (
	"tribune/sim"
	"tribune/sim/nemesis"
)

// WithTruncations turns the bit-rot of half of the cases into truncations. It modifies faults.
func WithTruncations(number uint64, faults []nemesis.Fault) []nemesis.Fault {
	if sim.Stream(number, "whether truncations").IntN(2) == 0 {
		return faults
	}
	for i := range faults {
		if f := &faults[i]; f.Kind == "bit-rot" {
			f.Kind, f.Size = nemesis.Truncate, 0
		}
	}
	return faults
}
