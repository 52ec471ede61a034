package harness

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"tribune/linearizability"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// A Goal is a state that the cases of a search should reach, such as the transfer of a snapshot. A search counts the
// cases that reach it, prefers to vary those that reach a rare one, and warns if none does. From 100 cases on it then
// fails; see [ErrUntested].
//
// At most one of Line and Reached may be set. Without either, Name is that of a trigger; see System.Faults.
type Goal struct {
	Name string
	// Line is a regular expression. The goal is reached when a node logs a line that matches it. Such a goal is
	// also a trigger with the same name, so that faults can begin there.
	Line string
	// Reached reports whether a run has reached the goal. Several goroutines may call it at once.
	Reached func(Result) bool
}

// withGoalTriggers adds the triggers of the goals that have a Line, unless they are there already.
func (s System) withGoalTriggers(triggers []nemesis.Trigger) []nemesis.Trigger {
	for _, g := range s.Goals {
		if g.Line != "" && !slices.ContainsFunc(triggers, func(t nemesis.Trigger) bool { return t.Name == g.Name }) {
			triggers = append(triggers, nemesis.Trigger{
				Name: g.Name, About: fmt.Sprintf("reaches the goal %q", g.Name), Event: nemesis.EventMatch{Kind: trace.Log, Text: g.Line},
			})
		}
	}
	return triggers
}

// goalTriggers returns the names of the goals with a Line that generated faults may wait for.
func (s System) goalTriggers() (names []string) {
	for _, g := range s.Goals {
		if g.Line != "" && slices.ContainsFunc(s.Faults.Triggers, func(t nemesis.Trigger) bool { return t.Name == g.Name }) {
			names = append(names, g.Name)
		}
	}
	return names
}

// validateGoals returns an error for a goal that could not be counted. The check of the triggers covers Goal.Line.
func (s System) validateGoals() error {
	for i, g := range s.Goals {
		sameName := func(other Goal) bool { return other.Name == g.Name }
		isTrigger := slices.ContainsFunc(s.Faults.Triggers, func(t nemesis.Trigger) bool { return t.Name == g.Name })
		switch {
		case g.Name == "":
			return fmt.Errorf("System.Goals[%d] needs a Name", i)
		case slices.ContainsFunc(s.Goals[:i], sameName):
			return fmt.Errorf("two goals are called %q", g.Name)
		case g.Line != "" && g.Reached != nil:
			return fmt.Errorf("goal %q has both a Line and Reached: leave one out", g.Name)
		case g.Line != "" && isTrigger:
			return fmt.Errorf("goal %q has the name of a trigger: rename it, or leave out its Line", g.Name)
		case g.Reached == nil && !slices.Contains(s.topology().SelectableTriggers(), g.Name):
			return fmt.Errorf("goal %q needs a Line or Reached, or the name of one of these triggers: %s", g.Name,
				strings.Join(s.topology().SelectableTriggers(), ", "))
		}
	}
	return nil
}

// checkGoals adds the system's goals to r.Goals.
func (r *Result) checkGoals(s System) error {
	goals := maps.Collect(maps.All(r.Goals)) // those of assertions
	for _, g := range s.Goals {
		if g.Reached == nil {
			goals[g.Name] = slices.ContainsFunc(r.hits, func(h nemesis.Hit) bool { return h.Point == g.Name })
			continue
		}
		reached, err := callChecker(fmt.Sprintf("goal %q", g.Name), func([]linearizability.Op) bool { return g.Reached(*r) }, nil)
		if err != nil {
			return err
		}
		goals[g.Name] = reached
	}
	r.Goals = goals
	return nil
}

// reachedGoals returns the sorted names of the goals that the run has reached.
func (r Result) reachedGoals() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.Goals)), func(name string) bool { return !r.Goals[name] })
}
