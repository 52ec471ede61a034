package harness

import (
	"slices"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

// A history is the operations of a run, and knows their phases. The case's clients work during the faults, and go on after them.
// Then an extra client sends the requests of System.Agree, and those of the final phase.
type history struct {
	ops        []linearizability.Op
	clients    int           // the number of the case's clients
	healed     time.Duration // when all faults had ended
	finalPhase int           // the index in ops at which the final phase begins; 0 if there is none
	isTyped    bool          // the operations are those of a typedWorkload
}

// history returns the history of a run that has ended.
func (r *Result) history() history {
	return history{
		ops:        r.History,
		clients:    r.Case.Clients,
		healed:     r.Healed,
		finalPhase: r.observed.FinalPhase,
		isTyped:    len(r.observed.Details) > 0,
	}
}

// generated returns the operations that Generate returned, without those of the extra client.
func (h history) generated() []linearizability.Op {
	return slices.DeleteFunc(slices.Clone(h.ops), func(o linearizability.Op) bool { return o.Client > h.clients })
}

// finalSuccesses returns the operations of the final phase that succeeded. The phase reports its failures itself.
func (h history) finalSuccesses() (ops []linearizability.Op) {
	if h.finalPhase == 0 {
		return nil
	}
	for _, o := range h.ops[h.finalPhase:] {
		if succeeded(o) {
			ops = append(ops, o)
		}
	}
	return ops
}

// afterFaults returns the operations that began after the end of all faults, and that can show whether the system
// works. The successes of the final phase count, since a recovery or a lease may outlast the other clients.
func (h history) afterFaults() []linearizability.Op {
	ops := append(h.generated(), h.finalSuccesses()...)
	return slices.DeleteFunc(ops, func(o linearizability.Op) bool { return o.Call < h.healed || h.isPassive(o) })
}

// stalled reports whether none of the operations in afterFaults succeeded.
func (h history) stalled() bool { return !slices.ContainsFunc(h.afterFaults(), succeeded) }

// isPassive reports whether an operation is a local read or the response of a stream, in a typedWorkload. A node can
// serve those even if the system never accepts a write again.
func (h history) isPassive(o linearizability.Op) bool { return h.isTyped && isPassiveTyped(o) }

// isPassiveTyped is isPassive for an operation that is known to belong to a typedWorkload.
func isPassiveTyped(o linearizability.Op) bool {
	return o.Kind == checker.Watch || o.Kind == checker.Subscribe || o.Mode == checker.Local
}

func succeeded(o linearizability.Op) bool { return o.Outcome == linearizability.OK }

func isConditional(o linearizability.Op) bool {
	return o.Kind == linearizability.CAS || o.Kind == linearizability.DeleteCAS
}
