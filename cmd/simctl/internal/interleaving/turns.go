package interleaving

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"tribune/sim/detrt"
)

// A Turn is what a goroutine does in the program's own code until another one does something there.
type Turn struct {
	Goroutine detrt.Goroutine
	Overtakes uint64 // the ID of the goroutine that would have run instead, or 0
	Actions   []Action
	Waits     bool  // in its last action
	Stop      *Stop // if the scheduler ends the turn
	Skipped   int   // the number of turns before it that are left out

	At   time.Duration // of its last step
	Work uint64        // see detrt.Step
}

// An Action is an operation in the program's own code. Without a Name it stands for omitted actions.
type Action struct {
	Name    string // such as "used.Load"
	Site    detrt.Site
	Source  string // the text of the line
	Omitted int

	object uintptr
}

// A Stop is a preemption, or a delay.
type Stop struct {
	Before *Action // nil if it comes within or just after the turn's last action
	Delay  time.Duration
}

// Turns groups steps into turns.
func Turns(steps []detrt.Step) (turns []Turn) {
	files := sources{}
	for i, s := range steps {
		inDelay := s.Kind == detrt.Waits && i > 0 && steps[i-1].Kind == detrt.Stops && steps[i-1].Goroutine == s.Goroutine
		if inDelay || s.Kind == detrt.Draws || s.Kind == detrt.Marks && s.PC == 0 {
			continue
		}
		if n := len(turns); n == 0 || turns[n-1].Goroutine != s.Goroutine || turns[n-1].Stop != nil || s.Kind == detrt.Overtakes {
			turns = append(turns, Turn{Goroutine: s.Goroutine})
		}
		t := &turns[len(turns)-1]
		t.At, t.Work, t.Waits = s.At, s.Work, s.Kind == detrt.Waits
		a := Action{Name: files.name(s.Site), Site: s.Site, Source: files.line(s.Site), object: s.Object}
		continues := len(t.Actions) > 0 && t.Actions[len(t.Actions)-1].Site == s.Site // one call may take many steps
		switch {
		case s.Kind == detrt.Overtakes:
			t.Overtakes = uint64(s.Value)
		case s.Kind == detrt.Stops:
			if t.Stop = (&Stop{Delay: time.Duration(s.Value)}); !continues {
				t.Stop.Before = &a
			}
		case !continues:
			t.Actions = append(t.Actions, a)
		}
	}
	return turns
}

// Decisive reports whether a decision of the scheduler begins or ends the turn.
func (t Turn) Decisive() bool { return t.Stop != nil || t.Overtakes != 0 }

// contested returns the objects that a goroutine uses around its stop.
func contested(turns []Turn) map[uintptr]bool {
	objects := map[uintptr]bool{}
	for _, t := range turns {
		if t.Stop == nil {
			continue
		}
		if t.Stop.Before != nil {
			objects[t.Stop.Before.object] = true
		}
		if n := len(t.Actions); n > 0 {
			objects[t.Actions[n-1].object] = true
		}
	}
	delete(objects, 0)
	return objects
}

// excerpt returns the turns and actions that matter most, in their order. Each decision adds to maxTurns.
func (e *Explanation) excerpt(maxTurns, maxActions int) (kept []Turn) {
	turns, objects := e.Turns, contested(e.Turns)
	weights := weigh(turns, objects, strings.Join(e.Failure, " "))
	maxTurns += 2 * min(len(e.Script), maxTurns)
	previous := -1
	for _, i := range heaviest(weights, maxTurns) {
		if weights[i] == 0 && len(turns) > 2*maxTurns && i < len(turns)-maxTurns/3 { // arbitrary turns of a long run only distract
			continue
		}
		t := turns[i]
		t.Skipped, t.Actions, previous = i-previous-1, shorten(t.Actions, objects, maxActions), i
		kept = append(kept, t)
	}
	return kept
}

// weigh rates how much each turn tells about the failure.
func weigh(turns []Turn, objects map[uintptr]bool, failure string) []int {
	weights := make([]int, len(turns))
	stopped := map[uint64]bool{}
	previous := map[uint64]int{} // the last turn of each goroutine
	for i, t := range turns {
		id := t.Goroutine.ID
		switch {
		case t.Decisive() || i == len(turns)-1:
			weights[i] = 4
		case stopped[id]:
			weights[i] = 3
		case len(stopped) > 0 && slices.ContainsFunc(t.Actions, func(a Action) bool { return objects[a.object] }):
			weights[i] = 2
		case i > 0 && turns[i-1].Decisive():
			weights[i] = 1
		}
		if delete(stopped, id); t.Stop != nil {
			stopped[id] = true
		}
		previous[id] = i
	}
	for id, i := range previous {
		if strings.Contains(failure, fmt.Sprint("goroutine ", id, " ")) {
			weights[i] = 4
		}
	}
	return weights
}

// shorten keeps n actions: the first, the last, and then those on the objects.
func shorten(actions []Action, objects map[uintptr]bool, n int) (kept []Action) {
	weights := make([]int, len(actions))
	for i, a := range actions {
		if i == 0 || i == len(actions)-1 {
			weights[i] = 2
		} else if objects[a.object] {
			weights[i] = 1
		}
	}
	next := 0
	for _, i := range heaviest(weights, n) {
		if i == next+1 {
			kept = append(kept, actions[next])
		} else if i > next {
			kept = append(kept, Action{Omitted: i - next})
		}
		kept, next = append(kept, actions[i]), i+1
	}
	return kept
}

// heaviest returns the sorted indexes of the n highest weights. Among equal ones it prefers the later.
func heaviest(weights []int, n int) []int {
	indexes := make([]int, len(weights))
	for i := range indexes {
		indexes[i] = i
	}
	slices.SortFunc(indexes, func(a, b int) int { return cmp.Or(weights[b]-weights[a], b-a) })
	return slices.Sorted(slices.Values(indexes[:min(n, len(indexes))]))
}

// String returns the action with its place.
func (a Action) String() string {
	switch {
	case a.Omitted > 0:
		return fmt.Sprintf("(%d more)", a.Omitted)
	case a.Site.File == "":
		return "a step of the standard library"
	}
	return fmt.Sprint(a.Name, "  ", a.Site)
}

// String describes the stop as a predicate of its goroutine.
func (s Stop) String() string {
	text := "is preempted"
	if s.Delay > 0 {
		text = fmt.Sprint("is delayed by ", max(s.Delay.Round(time.Microsecond), time.Microsecond))
	}
	if s.Before != nil {
		text += fmt.Sprint(" at ", s.Before)
	}
	return text
}
