package harness

import (
	"fmt"
	"slices"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
	"tribune/sim/nemesis"
)

// A long run ends with a restart, which ends a deadlock too. So it is not enough that the system works after the last fault:
// whatever has worked since a fault must go on working until the next.

// failuresPerNode is the number of failures in a row, for each serving node, that bad luck does not explain, even if only one
// of these nodes takes the operation.
const failuresPerNode = 20

// An outage is the time since a kind of operation last succeeded.
type outage struct {
	since    time.Duration // the call of the operation that succeeded
	failures int
}

// checkOutages adds a problem if a kind of operation stops working without a fault, for longer than a recovery may take.
func (r *Result) checkOutages(s System) {
	if r.fails() {
		return
	}
	outages := map[linearizability.Kind]*outage{}
	for _, o := range r.opsThatMustWork(s) {
		if succeeded(o) {
			outages[o.Kind] = &outage{since: o.Call}
			continue
		}
		current := outages[o.Kind]
		if current == nil { // this kind has not worked yet
			continue
		}
		current.failures++
		isPersistent := current.failures >= failuresPerNode*len(s.serving())
		isLong := o.Call-current.since > s.Settle+usualOvertime
		if !isPersistent || !isLong {
			continue
		}
		delete(outages, o.Kind) // each outage is judged once
		if !r.hasFaultBetween(current.since, o.Return) {
			r.add(s.judge(current.problem(o)))
		}
	}
}

// opsThatMustWork returns the operations of the fault phase that show whether the system works, unless their kind may fail.
func (r *Result) opsThatMustWork(s System) (ops []linearizability.Op) {
	mayFail := s.Allow.Union(r.Case.Allow).Failing
	h := r.history()
	for _, o := range h.generated() {
		showsService := s.showsService(o) && !h.isPassive(o)
		if o.Call < r.Healed && showsService && !slices.Contains(mayFail, string(o.Kind)) {
			ops = append(ops, o)
		}
	}
	return ops
}

// problem returns the problem of an outage with the given last operation.
func (t outage) problem(last linearizability.Op) Problem {
	period := fmt.Sprintf("from %.3f s to %.3f s", t.since.Seconds(), last.Return.Seconds())
	details := fmt.Sprintf("no %s succeeded %s, although there was no fault; the last of %d failed with: %s",
		last.Kind, period, t.failures, last.Error)
	p := newProblem(KindKeepsFailing, details+checker.SettleHint)
	p.mayBeLate = true
	return p
}

// hasFaultBetween reports whether a fault was active at some time in a period.
func (r *Result) hasFaultBetween(from, to time.Duration) bool {
	return slices.ContainsFunc(r.Faults, func(f nemesis.FaultRecord) bool {
		period := r.faultPeriod(f.At, f.Until)
		return period.From <= to && period.Until >= from
	})
}
