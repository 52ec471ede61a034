package hazard

import "time"

// MaxFaults is the upper limit of each count in Bounds.
const MaxFaults = 100

// Bounds are the limits that the user has set. They hold no defaults, since a number that the user has set also rules out plans and
// series of crashes. A pair is a minimum and a maximum, or zero if the user has set none.
type Bounds struct {
	Faults  [2]int           // the number of all faults
	Outage  [2]time.Duration // the length of one of the LongOutages
	Hazards map[Kind]Limit
}

// A Limit is what the user has set for one hazard.
type Limit struct {
	IsExcluded bool
	Count      [2]int // the number of its faults in a case
}

func (b Bounds) includes(k Kind) bool { return !b.Hazards[k].IsExcluded }

// least returns the number of faults of a hazard that the user demands of each case.
func (b Bounds) least(k Kind) int { return b.Hazards[k].Count[0] }

// most returns the user's upper limit for the faults of a hazard, or 0 if there is none.
func (b Bounds) most(k Kind) int { return b.Hazards[k].Count[1] }

// demandsHazard reports whether each case must have faults of some hazard.
func (b Bounds) demandsHazard() bool {
	for k := range b.Hazards {
		if b.least(k) > 0 {
			return true
		}
	}
	return false
}
