package apimodel

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"sort"

	"github.com/anishathalye/porcupine"

	"tribune/scenarios/internal/jsondiff"
)

// An event is the input of a porcupine operation. The state of the porcupine model is an index into checker.versions.
type event struct {
	op      *observation // nil for the end of the history, and for a log entry that matches no request
	version int          // if op is nil: the resulting version, or endState
}

// endState is the state after the end of the history. Writes that never took effect are ordered there.
const endState = -1

// maxSteps bounds the search. As the order of writes is given, a valid history needs a few steps for each operation.
const maxSteps = 2_000_000

// checkOrder checks that the ordered operations are linearizable with respect to c.versions, and that every other
// definite response matches some version (see observation for both terms). It returns an error if the search exceeds
// maxSteps and refuteOrder finds no violation.
func (c *checker) checkOrder() error {
	logged := map[string]bool{}
	history := []porcupine.Operation{
		{Input: event{version: endState}, Call: math.MaxInt64 - 1, Return: math.MaxInt64 - 1},
	}
	for i, v := range c.versions[1:] {
		if logged[v.signature] = true; v.signature == "" {
			history = append(history, porcupine.Operation{Input: event{version: i + 1}, Call: int64(v.notBefore),
				Return: math.MaxInt64})
		}
	}
	var unordered []*observation
	for _, o := range c.ops {
		switch op := (porcupine.Operation{Input: event{op: o}, Call: int64(o.Call), Return: int64(o.Return)}); {
		case o.definite && o.ordered:
			history = append(history, op)
		case o.definite:
			unordered = append(unordered, o)
		case o.signature != "" && logged[o.signature]:
			op.Return = math.MaxInt64
			history = append(history, op)
		}
	}
	steps := 0
	model := porcupine.Model{
		Init: func() any { return 0 },
		Step: func(state, input, _ any) (bool, any) {
			if steps++; steps > maxSteps {
				return false, state
			}
			return c.step(state.(int), input.(event))
		},
	}
	switch result, info := porcupine.CheckOperationsVerbose(model, history, 0); {
	case result == porcupine.Ok:
	case steps > maxSteps && c.refuteOrder():
		return nil
	case steps > maxSteps:
		return errors.New("the search for an order of the operations took too long")
	default:
		c.explain(history, info.PartialLinearizations()[0])
		return nil
	}
	for _, o := range unordered {
		if !c.matchesAnyVersion(o) {
			break
		}
	}
	return nil
}

// step is the transition function of the porcupine model.
func (c *checker) step(ver int, e event) (possible bool, next int) {
	last := len(c.versions) - 1
	switch o := e.op; {
	case ver == endState:
		return o != nil && !o.definite, endState
	case o == nil && e.version == endState:
		return ver == last, endState
	case o == nil:
		return e.version == ver+1, ver + 1
	case ver < last && o.signature != "" && o.signature == c.versions[ver+1].signature &&
		(!o.definite || o.matches(c.versions[ver+1].response)):
		return true, ver + 1
	default:
		return o.definite && c.mismatch(o, ver) == nil, ver
	}
}

// refuteOrder looks for an operation that matches no version at least as new as those observed by operations that
// returned before its call. It is the fallback for porcupine's search, which is slow to fail if many operations are
// concurrent.
func (c *checker) refuteOrder() (refuted bool) {
	ops := slices.DeleteFunc(slices.Clone(c.ops), func(o *observation) bool { return !o.definite || !o.ordered })
	slices.SortStableFunc(ops, func(a, b *observation) int { return cmp.Compare(a.Return, b.Return) })
	oldestAfter := []int{0} // oldestAfter[i] is the oldest version that is possible after ops[:i]
	for i, o := range ops {
		oldest := oldestAfter[sort.Search(i, func(k int) bool { return ops[k].Return >= o.Call })]
		for ver := oldest; ; ver++ {
			if possible, next := c.step(ver, event{op: o}); possible {
				if c.mismatch(o, ver) == nil {
					next = ver
				}
				oldestAfter = append(oldestAfter, max(oldestAfter[i], next))
				break
			}
			if ver == len(c.versions)-1 {
				c.reportNoState(o, oldest)
				return true
			}
		}
	}
	return false
}

// explain reports a violation for the operation at which the longest partial linearization is stuck.
func (c *checker) explain(history []porcupine.Operation, orders [][]int) {
	var longest []int
	ver := 0
	for _, order := range orders {
		if len(order) > len(longest) || len(order) == len(longest) && slices.Compare(order, longest) < 0 {
			longest = order
		}
	}
	linearized := map[int]bool{}
	for _, i := range longest {
		_, ver = c.step(ver, history[i].Input.(event))
		linearized[i] = true
	}
	var stuck *observation
	for i, op := range history {
		if o := op.Input.(event).op; !linearized[i] && o != nil && o.definite &&
			(stuck == nil || o.Return < stuck.Return) {
			stuck = o
		}
	}
	switch {
	case stuck == nil:
		c.violate(Responses, "the log contains a write more often than it was sent, at index %d: %s",
			c.versions[ver+1].index, jsondiff.Abbreviate(c.versions[ver+1].signature))
	case ver+1 < len(c.versions) && stuck.signature != "" && stuck.signature == c.versions[ver+1].signature:
		c.violate(Responses, "%v: wrong response for the write at index %d: %s", stuck, c.versions[ver+1].index,
			stuck.diff(c.versions[ver+1].response))
	default:
		c.reportNoState(stuck, ver)
	}
}

// reportNoState reports an operation whose response is not explained by any version from oldest until its return.
func (c *checker) reportNoState(o *observation, oldest int) {
	c.violate(Responses, "a response matches no state that it can have seen: %s. The request: %v",
		c.explainAt(o, oldest, c.newestAt(o.Return)), o)
}

// matchesAnyVersion reports whether a response matches any version that can have existed before its return and, without
// faults, was not outdated for longer than a cache lasts. If not, it records a violation.
func (c *checker) matchesAnyVersion(o *observation) bool {
	oldest, newest := 0, c.newestAt(o.Return)
	if since := o.Call - c.Clocks.maxElapsed(c.ACL.TokenTTL) - 2*latency; o.faultFree && c.faultFree(since, o.Call) {
		oldest = c.committedBy(since)
	}
	likely := newest
	if o.Index > 1 {
		likely = max(min(c.versionAt(o.Index), newest), oldest)
	}
	if c.mismatch(o, likely) == nil {
		return true
	}
	for ver := newest; ver >= oldest; ver-- {
		if c.mismatch(o, ver) == nil {
			return true
		}
	}
	c.reportNoState(o, oldest)
	return false
}
