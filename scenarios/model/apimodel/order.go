package apimodel

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"sort"

	"github.com/anishathalye/porcupine"

	"tribune/scenarios/model/jsondiff"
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

// never is the return time of an event that may take effect at any time after its call.
const never = math.MaxInt64

// checkOrder checks that the ordered operations are linearizable with respect to c.versions, and that every other
// definite response matches some version (see observation for both terms). It records at most one violation. It returns
// an error if the search exceeds maxSteps and refuteOrder finds no violation.
//
// The log has already fixed the order of the writes, and so the versions of the state. What remains is to give each
// operation a version, such that an operation that began after another one had returned gets no older version.
func (c *checker) checkOrder() error {
	history, unordered := c.porcupineHistory()
	steps := 0
	model := porcupine.Model{
		Init: func() any { return 0 },
		Step: func(state, input, _ any) (bool, any) {
			// porcupine's own timeout is in real time. Refusing all further steps ends its search at the same point on
			// every machine.
			steps++
			if steps > maxSteps {
				return false, state
			}
			return c.step(state.(int), input.(event))
		},
	}
	result, info := porcupine.CheckOperationsVerbose(model, history, 0)
	switch {
	case result == porcupine.Ok:
		c.checkUnordered(unordered)
	case steps <= maxSteps: // the search was complete, so there is no order
		c.explain(history, info.PartialLinearizations()[0])
	default: // the search was cut short, and proves nothing
		if refuted := c.refuteOrder(); !refuted {
			return errors.New("the search for an order of the operations took too long")
		}
	}
	return nil
}

// porcupineHistory returns the events that porcupine must order, and the definite operations that need no order.
func (c *checker) porcupineHistory() (history []porcupine.Operation, unordered []*observation) {
	// The end follows every response. Only the events that never return can be ordered after it.
	end := porcupine.Operation{Input: event{version: endState}, Call: never - 1, Return: never - 1}
	history = append(history, end)

	logged := map[string]bool{} // the signatures of the writes that changed the state
	for i, v := range c.versions[1:] {
		logged[v.signature] = true
		if v.signature == "" {
			// No request leads to this version: for example, the leader has ended a session. It needs an event of its own.
			entry := porcupine.Operation{Input: event{version: i + 1}, Call: int64(v.notBefore), Return: never}
			history = append(history, entry)
		}
	}

	for _, o := range c.ops {
		op := porcupine.Operation{Input: event{op: o}, Call: int64(o.Call), Return: int64(o.Return)}
		switch {
		case o.definite && o.ordered:
			history = append(history, op)
		case o.definite: // such as a stale read
			unordered = append(unordered, o)
		case o.signature != "" && logged[o.signature]:
			// The outcome of this write is unknown, and the log has such a write. It may have been committed after the
			// client gave up.
			op.Return = never
			history = append(history, op)
		}
		// Any other operation has neither a response to check nor an effect.
	}
	return history, unordered
}

// checkUnordered records a violation for the first operation whose response matches no version.
func (c *checker) checkUnordered(unordered []*observation) {
	for _, o := range unordered {
		if !c.matchesAnyVersion(o) {
			return // matchesAnyVersion has recorded the violation
		}
	}
}

// step is the transition function of the porcupine model. It reports whether e can happen at the version ver, and
// returns the version after e.
func (c *checker) step(ver int, e event) (possible bool, next int) {
	last := len(c.versions) - 1
	o := e.op
	switch {
	case ver == endState:
		// Only a write with an unknown outcome may be left over. An equal write has explained the entry in the log.
		return o != nil && !o.definite, endState
	case o == nil && e.version == endState:
		// The history may end only when every version has been reached.
		return ver == last, endState
	case o == nil:
		// An entry without a request follows the entry before it.
		return e.version == ver+1, ver + 1
	case ver < last && o.canProduce(&c.versions[ver+1]):
		return true, ver + 1
	default:
		// A read, or a write that changed nothing: its response must fit this version.
		return o.definite && c.mismatch(o, ver) == nil, ver
	}
}

// canProduce reports whether o can be the write that led to v.
func (o *observation) canProduce(v *version) bool {
	if o.signature == "" || o.signature != v.signature {
		return false
	}
	return !o.definite || o.matches(v.response)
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
	unplaced := map[string]bool{} // the signatures of the remaining requests
	for i, op := range history {
		o := op.Input.(event).op
		if linearized[i] || o == nil {
			continue
		}
		unplaced[o.signature] = true
		if o.definite && (stuck == nil || o.Return < stuck.Return) {
			stuck = o
		}
	}
	switch {
	case stuck == nil || c.waitsForSurplus(stuck, ver+1, unplaced):
		c.violate(Responses, "the log contains a write more often than it was sent, at index %d: %s",
			c.versions[ver+1].index, jsondiff.Abbreviate(c.versions[ver+1].signature))
	case ver+1 < len(c.versions) && stuck.signature != "" && stuck.signature == c.versions[ver+1].signature:
		c.violate(Responses, "%v: wrong response for the write at index %d: %s", stuck, c.versions[ver+1].index,
			stuck.diff(c.versions[ver+1].response))
	default:
		c.reportNoState(stuck, ver)
	}
}

// waitsForSurplus reports whether an operation is stuck behind a version for whose write no request is left. That write is then
// to blame, and not the operation.
func (c *checker) waitsForSurplus(o *observation, ver int, unplaced map[string]bool) bool {
	if ver >= len(c.versions) {
		return false
	}
	next := c.versions[ver]
	isSurplus := next.signature != "" && !unplaced[next.signature]
	return isSurplus && o.Return >= next.notBefore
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
