package linearizability

import (
	"context"

	"github.com/anishathalye/porcupine"
)

// Budget limits the search for a valid order by the number of steps. A step tries one operation. The budget is a
// count and not a time, so a verdict does not depend on the machine's load. A million steps take one or two seconds.
type Budget int

// DefaultBudget is far more than one key needs in a healthy run of a few minutes.
//
// A budget does not limit memory, which grows with the square of one key's operations: the search takes about 270 MB
// for 20,000 of them, and 950 MB for 40,000.
const DefaultBudget Budget = 5_000_000

// search runs porcupine's search, and stops it when the budget is spent.
func (b Budget) search(model porcupine.Model,
	operations []porcupine.Operation) (porcupine.CheckResult, porcupine.LinearizationInfo) {
	steps := Budget(0)
	step := model.StepContext
	// porcupine can only be canceled by a real-time timeout. Once every step fails, it
	// backtracks to the start and ends. The models here set no Partition function, so it uses
	// one goroutine.
	model.StepContext = func(ctx context.Context, state, input, output any) (bool, any) {
		if steps++; steps > b {
			return false, state
		}
		return step(ctx, state, input, output)
	}
	result, info := porcupine.CheckOperationsVerbose(model, operations, 0)
	if steps > b && result == porcupine.Illegal {
		result = porcupine.Unknown
	}
	return result, info
}
