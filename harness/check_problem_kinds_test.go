package harness

import (
	"testing"

	"tribune/linearizability"
	"tribune/sim/exercise"
	"tribune/sim/nemesis"
)

// Users' tests accept problems by these texts, and saved cases name them as their focus.
func TestKindsKeepTheirTexts(t *testing.T) {
	for got, want := range map[string]string{
		KindPanic:               "a node panics",
		KindHandlerPanic:        "a handler panics",
		KindAssertionFails:      "an assertion fails",
		KindNeverStarts:         "a node never starts",
		KindNoRecovery:          "a node does not recover",
		KindNothingWorks:        "nothing works",
		KindWeakened:            "the check was weakened",
		KindShutdownHangs:       "a shutdown hangs",
		KindGoroutineLeak:       "goroutines may leak",
		KindDescriptorLeak:      "descriptors may leak",
		KindNeverServes:         "a node never serves",
		KindUnreachedGoal:       "a goal is never reached",
		KindNotExclusive:        "a role is not exclusive",
		KindVacantRole:          "a role stays vacant",
		KindNotLinearizable:     "not linearizable",
		KindUndecided:           "undecided",
		KindNoValue:             "no read shows a value",
		KindLostWrite:           "lost write",
		KindUnreadable:          "old data cannot be read",
		KindDisagreeAfterFaults: "the nodes disagree after the faults",
		KindDisagreeInTheEnd:    "the nodes disagree in the end",
		KindDivergedAfterFaults: "the nodes have diverged after the faults",
		KindDivergedInTheEnd:    "the nodes have diverged in the end",
		KindLagsAfterFaults:     "a node lags after the faults",
		KindLagsInTheEnd:        "a node lags in the end",
		KindNoResponseInTheEnd:  "a node does not respond in the end",
		KindKeepsFailing:        "operation that keeps failing",
		KindFinalReadFails:      "final read that fails",
		KindUnfoundedRefusal:    "refusal without a cause",
		KindNeverWritten:        "read of a value that was never written",
		KindFailedWrite:         "failed write that took effect",
		KindRevisionWentBack:    "revision that went back",
		KindStaleRead:           "stale read",
		KindTwoStates:           "two states of one revision",
		KindTwoRevisions:        "two revisions of one write",
		KindWrongCondition:      "wrong result of a condition",
		KindIndexWentBack:       "index that went back",
		KindNoOrder:             "no order",
		KindGap:                 "gap in a stream",
		KindLateStart:           "stream that starts too late",
		KindEarlyStart:          "stream that starts too early",
		KindRepeatedEvent:       "duplicate in a stream",
		KindEventOutOfOrder:     "stream out of order",
		KindWrongKey:            "event of another key",
		KindProgressAhead:       "progress ahead of the events",
		KindProgressWentBack:    "progress that went back",
		KindStalledStream:       "stream that stalls",
		KindLostMessage:         "lost message",
		KindDuplicateMessage:    "duplicate message",
		KindTwoMessages:         "two messages at one offset",
		KindOffsetWentBack:      "offset that went back",
		KindMessageOutOfOrder:   "message out of order",
		KindDroppedEarly:        "message dropped too early",
		KindTwoConsumers:        "two consumers of a message",
		KindAbortedRead:         "read of an aborted write",
		KindIntermediateRead:    "read of an intermediate write",
		KindOwnWrite:            "own write not seen",
		KindUnrepeatableRead:    "read that is not repeatable",
		KindWrongScan:           "wrong scan",
		KindLostUpdate:          "lost update",
		KindLostTransaction:     "lost transaction",
		KindSeenAndLost:         "transaction seen and then lost",
		KindHalfApplied:         "half-applied transaction",
		KindDeletedKey:          "deleted key that returns",
		KindMixedWrites:         "interleaved writes",
		KindCircularReads:       "circular reads",
		KindReadSkew:            "read skew",
		KindLongFork:            "long fork",
		KindWriteSkew:           "write skew",
		KindPhantom:             "phantom",
		KindTwoHolders:          "two holders of a lock",
		KindSharedToken:         "two holders of one token",
		KindTokenWentBack:       "token that went back",
	} {
		if got != want {
			t.Errorf("a kind is %q, want %q", got, want)
		}
	}
}

// The kinds of these gaps name an operation or a fault, so they have no constants.
func TestKindsOfGapsKeepTheirTexts(t *testing.T) {
	r := Result{missed: []nemesis.Miss{{Number: 1, Kind: "kill", Cause: nemesis.TooEarly}}}
	for range 5 {
		r.History = append(r.History, linearizability.Op{Kind: linearizability.Put, Outcome: linearizability.Failed})
	}
	r.checkExercised(System{})
	want := []string{"no put succeeded", "fault  (kill) was never injected"}
	if len(r.Problems) != len(want) || r.Problems[0].Kind != want[0] || r.Problems[1].Kind != want[1] {
		t.Errorf("checkExercised() with the gaps %q: problems = %+v, want the kinds %q", r.Exercised.Texts(exercise.Failure), r.Problems, want)
	}
}
