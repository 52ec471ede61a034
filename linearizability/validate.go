package linearizability

import (
	"fmt"
	"slices"
	"time"
)

// Validate returns an error that names the first operation that [Check] would misread: one whose Kind or Outcome is not
// among this package's constants, or that has the outcome OK and returns before its call. The other outcomes need no Return.
func Validate(history []Op) error {
	kinds := []Kind{Get, Put, CAS, Delete, DeleteCAS}
	return validateEach(history, func(o Op) error {
		if !slices.Contains(kinds, o.Kind) {
			return fmt.Errorf("the kind is %q, want one of %v", o.Kind, kinds)
		}
		return validateResponse(o.Outcome, o.Call, o.Return)
	})
}

// validateTxns is Validate for transactions.
func validateTxns(history []Txn) error {
	verbs := []Verb{StepSet, StepCAS, StepGet, StepGetOrEmpty, StepDelete, StepDeleteCAS, StepCheckIndex, StepCheckNotExists}
	return validateEach(history, func(t Txn) error {
		for _, s := range t.Steps {
			if !slices.Contains(verbs, s.Verb) {
				return fmt.Errorf("the verb of a step is %q, want one of %v", s.Verb, verbs)
			}
		}
		return validateResponse(t.Outcome, t.Call, t.Return)
	})
}

// validateLock is Validate for a lock.
func validateLock(history []LockOp) error {
	kinds := []LockKind{LockAcquire, LockRelease, LockRead, LockRenew, LockDestroy}
	return validateEach(history, func(o LockOp) error {
		if !slices.Contains(kinds, o.Kind) {
			return fmt.Errorf("the kind is %q, want one of %v", o.Kind, kinds)
		}
		return validateResponse(o.Outcome, o.Call, o.Return)
	})
}

// validateEach returns the first error of validate. It names the operation by its position, since a malformed history
// may lack IDs too.
func validateEach[T Op | Txn | LockOp](history []T, validate func(T) error) error {
	for i, o := range history {
		if err := validate(o); err != nil {
			return fmt.Errorf("operation %d of the history: %w", i, err)
		}
	}
	return nil
}

func validateResponse(outcome Outcome, called, returned time.Duration) error {
	outcomes := []Outcome{OK, Failed, Unknown}
	switch {
	case !slices.Contains(outcomes, outcome):
		return fmt.Errorf("the outcome is %q, want one of %v", outcome, outcomes)
	case outcome == OK && returned < called:
		return fmt.Errorf("it returns at %v, before its call at %v", returned, called)
	}
	return nil
}
