package harness

import (
	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

// The kinds of problems, for [Accepted], [Problem] and [Finding]. Their texts do not change. The kind of a panic, an exit or an
// assertion goes on with a colon and its message. Package linearizability has the kinds of further anomalies.
const (
	// Any system.
	KindPanic          = "a node panics"
	KindHandlerPanic   = "a handler panics"
	KindExit           = "a node exits with an error"
	KindAssertionFails = "an assertion fails"
	KindNeverStarts    = "a node never starts"
	KindNoRecovery     = "a node does not recover"
	KindNothingWorks   = "nothing works"
	KindKeepsFailing   = "operation that keeps failing"
	KindWeakened       = "the check was weakened"

	// Only a search or a campaign; see ErrUntested.
	KindNeverServes   = "a node never serves"
	KindUnreachedGoal = "a goal is never reached"

	// System.Exclusive.
	KindNotExclusive = "a role is not exclusive"
	KindVacantRole   = "a role stays vacant"

	// The default check, and Eventual. With a cluster, Eventual also has KindStaleRead.
	KindNotLinearizable = "not linearizable"
	KindUndecided       = "undecided"
	KindNoValue         = "no read shows a value"
	KindLostWrite       = string(linearizability.LostWrite)

	// Case.Once.
	KindUnreadable = "old data cannot be read"

	// System.Agree.
	KindDisagreeAfterFaults = checker.NodesDisagree + checker.AfterTheFaults
	KindDisagreeInTheEnd    = checker.NodesDisagree + checker.InTheEnd
	KindDivergedAfterFaults = checker.NodesDiverged + checker.AfterTheFaults
	KindDivergedInTheEnd    = checker.NodesDiverged + checker.InTheEnd
	KindLagsAfterFaults     = checker.NodeLags + checker.AfterTheFaults
	KindLagsInTheEnd        = checker.NodeLags + checker.InTheEnd
	KindNoResponseInTheEnd  = checker.NoResponse + checker.InTheEnd

	// Store, Log, Queue and Lock.
	KindFinalReadFails   = "final read that fails"
	KindUnfoundedRefusal = string(checker.UnfoundedRefusal)
	KindNeverWritten     = string(linearizability.NeverWritten)
	KindFailedWrite      = string(checker.FailedWrite)

	// Store.
	KindRevisionWentBack = string(checker.RevisionWentBack)
	KindStaleRead        = string(linearizability.StaleRead)
	KindTwoStates        = string(checker.TwoStates)
	KindTwoRevisions     = string(checker.TwoRevisions)
	KindWrongCondition   = string(checker.WrongCondition)
	KindIndexWentBack    = string(linearizability.IndexWentBack)
	KindNoOrder          = string(linearizability.NoOrder)

	// Watches and subscriptions.
	KindGap              = string(checker.Gap)
	KindLateStart        = string(checker.LateStart)
	KindEarlyStart       = string(checker.EarlyStart)
	KindRepeatedEvent    = string(checker.Repeated)
	KindEventOutOfOrder  = string(checker.OutOfOrder)
	KindWrongKey         = string(checker.WrongKey)
	KindProgressAhead    = string(checker.ProgressAhead)
	KindProgressWentBack = string(checker.ProgressBack)
	KindStalledStream    = string(checker.Stalled)

	// Log and Queue.
	KindLostMessage       = string(checker.LostMessage)
	KindDuplicateMessage  = string(checker.DuplicateMessage)
	KindTwoMessages       = string(checker.TwoMessages)
	KindOffsetWentBack    = string(checker.OffsetWentBack)
	KindMessageOutOfOrder = string(checker.Overtaken)
	KindDroppedEarly      = string(checker.DroppedEarly)
	KindTwoConsumers      = string(checker.TwoConsumers)

	// Lock.
	KindTwoHolders    = string(checker.TwoHolders)
	KindSharedToken   = string(linearizability.TwoHolders)
	KindTokenWentBack = string(linearizability.TokenWentBack)
)
