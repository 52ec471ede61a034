package hazard

import (
	"math/rand/v2"
	"slices"
	"time"

	"tribune/sim/nemesis"
)

// actions returns n actions of the operator, and the crashes that are aimed into them.
func (g Generator) actions(r *rand.Rand, n int) (all []nemesis.Fault) {
	s := g.System
	if len(s.Actions) == 0 {
		return nil
	}
	for range n {
		a := s.Actions[r.IntN(len(s.Actions))]
		f := nemesis.Fault{Kind: a.Name, Target: s.Faults.Targets[r.IntN(len(s.Faults.Targets))], Retries: r.IntN(3)}
		if !s.isNodeOrRole(f.Target) {
			f.Target = "random"
		}
		f.At.Duration = (g.End/10 + time.Duration(r.Int64N(int64(g.End*7/10)+1))).Truncate(time.Microsecond)
		if a.HasUndo {
			f.For.Duration = nemesis.LogUniform(r, g.End/30, g.End/3)
		} else if r.IntN(2) == 0 { // so that it meets the rare states of the program
			f.Every.Duration = max(nemesis.LogUniform(r, g.End/20, g.End/4), time.Millisecond)
		}
		if len(s.Goals) > 0 && r.IntN(3) == 0 {
			aimAtGoal(r, &f, s.Goals)
			f.Target = "here"
		}
		if r.IntN(5) == 0 {
			f.Interrupt.Duration = nemesis.LogUniform(r, 100*time.Microsecond, time.Second)
		}
		all = append(all, f)
		if crash, ok := g.crashDuring(r, f); ok && r.IntN(2) == 0 {
			all = append(all, crash)
		}
	}
	return all
}

// crashDuring returns a crash of an action's target, soon after the action has begun.
func (g Generator) crashDuring(r *rand.Rand, action nemesis.Fault) (nemesis.Fault, bool) {
	trigger := nemesis.ActionTrigger().Name
	f, ok := g.once(r, "kill", "power")
	f.At, f.On, f.Target = action.At, trigger, "here"
	f.After.Duration = nemesis.LogUniform(r, 100*time.Microsecond, 200*time.Millisecond)
	f.For.Duration = min(f.For.Duration, g.End/20)
	return f, ok && g.System.hasTrigger(trigger)
}

func (s System) isAction(f nemesis.Fault) bool {
	return slices.ContainsFunc(s.Actions, func(a Action) bool { return a.Name == f.Kind })
}
