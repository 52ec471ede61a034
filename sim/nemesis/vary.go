package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"
)

// maxChanges is the maximum number of changes in one call of Vary.
const maxChanges = 4

// Vary generates a variation of faults. It removes faults, adds new ones or ones from the list others, and
// changes times, durations, targets and triggers.
func Vary(r *rand.Rand, faults, others []Fault, end time.Duration, m Mix) []Fault {
	varied := slices.Clone(faults)
	for range 1 + r.IntN(maxChanges) {
		change := r.IntN(8)
		if len(varied) == 0 {
			change = 0
		}
		i := 0
		if len(varied) > 0 {
			i = r.IntN(len(varied))
		}
		switch change {
		case 0, 1:
			oneKind := m
			oneKind.Kinds = []string{m.Kinds[r.IntN(len(m.Kinds))]}
			oneKind.Percent = 100
			varied = append(varied, Random(r, end, oneKind)...)
		case 2:
			varied = slices.Delete(varied, i, i+1)
		case 3:
			if len(others) > 0 {
				varied = append(varied, others[r.IntN(len(others))])
			}
		default:
			varied[i] = varied[i].alter(r, end, m)
		}
	}
	return varied
}

// alter returns the fault with at most one random change.
func (f Fault) alter(r *rand.Rand, end time.Duration, m Mix) Fault {
	if f.On != "" {
		return f.alterTrigger(r, m)
	}
	switch r.IntN(4) {
	case 0:
		f.At.Duration = Earliest(end) + time.Duration(r.Int64N(max(int64(end-earliestFault), 1)))
	case 1:
		f.For.Duration = LogUniform(r, max(f.For.Duration/4, time.Millisecond), max(f.For.Duration*4, 2*time.Millisecond))
	case 2:
		if slices.Contains(m.Targets, f.Target) {
			f.widen()
			f.Target = m.Targets[r.IntN(len(m.Targets))]
		}
	case 3:
		if f.Every.Duration > 0 {
			f.Every.Duration = 0
			f.Jitter.Duration = 0
		} else {
			f.Every.Duration = LogUniform(r, end/20, end/2)
			f.Jitter.Duration = f.Every.Duration / 4
		}
	}
	return f
}

// alterTrigger returns a triggered fault with its trigger, Nth, delay or duration chosen again at random.
func (f Fault) alterTrigger(r *rand.Rand, m Mix) Fault {
	switch r.IntN(4) {
	case 0:
		if candidates := m.selectable(); len(candidates) > 0 {
			f.setTrigger(candidates[r.IntN(len(candidates))])
		}
	case 1:
		f.Nth = 1 + r.IntN(2*max(f.Nth, 1))
	case 2:
		f.After.Duration = LogUniform(r, time.Microsecond, time.Second)
	case 3:
		f.For.Duration = LogUniform(r, max(f.For.Duration/4, time.Millisecond), max(f.For.Duration*4, 2*time.Millisecond))
	}
	return f
}

// setTrigger sets the trigger to p, which must take neither line nor file, and clears the fields that only the
// old trigger needed. If the fault refers to "peer" and p has none, its target becomes "here".
func (f *Fault) setTrigger(p Trigger) {
	f.On = p.Name
	f.Line = ""
	if !p.HasPeer() && (f.Target == peer || f.otherEnd() == peer) {
		f.widen()
		f.Target = here
	}
	if i := slices.IndexFunc(Kinds(), func(k Kind) bool { return k.Name == f.Kind }); i < 0 ||
		!slices.Contains(Kinds()[i].Takes, "file") {
		f.File = ""
	}
}
