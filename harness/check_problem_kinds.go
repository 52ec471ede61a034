package harness

import (
	"tribune/harness/internal/checker"
	"tribune/linearizability"
	"tribune/linearizability/isolation"
)

// The kinds of problems, for [Accepted], [Problem] and [Finding]. Their texts do not change. The kind of a panic, an exit or an
// assertion goes on with a colon and its message. Package linearizability has the kinds of further anomalies.
//
// If the data of a Store or Log contradicts itself, a run reports the first contradiction and the anomalies before it.
const (
	// Any system.
	KindPanic          = "a node panics"
	KindHandlerPanic   = "a handler panics"
	KindExit           = "a node exits with an error"
	KindBusyLoop       = "a busy loop" // a goroutine no longer waits; the kind goes on with its outermost function
	KindAssertionFails = "an assertion fails"
	KindNeverStarts    = "a node never starts"
	KindNoRecovery     = "a node does not recover"
	KindNothingWorks   = "nothing works"                // no operation succeeds after the faults
	KindKeepsFailing   = "operation that keeps failing" // no node serves one kind of operation
	KindWeakened       = "the check was weakened"       // see Allow.Weakened

	// Only a search or a campaign; see ErrUntested.
	KindNeverServes   = "a node never serves"
	KindUnreachedGoal = "a goal is never reached"

	// Warnings, which an entry of Accept silences. Only the first can fail a run, and only with System.Strict.
	KindShutdownHangs  = "a shutdown hangs"
	KindGoroutineLeak  = "goroutines may leak"
	KindDescriptorLeak = "descriptors may leak"

	// System.Exclusive.
	KindNotExclusive = "a role is not exclusive"
	KindVacantRole   = "a role stays vacant"

	// The default check, Eventual and Durable. With a cluster, Eventual also has KindStaleRead.
	KindNotLinearizable = "not linearizable"
	KindUndecided       = "undecided"
	KindNoValue         = "no read shows a value"
	KindLostWrite       = string(linearizability.LostWrite) // a read misses a write that never shows again; else it is a stale read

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

	// Store, Log, Queue, Lock and Transactions.
	KindFinalReadFails   = "final read that fails"          // no node delivers its history to the end, or a queue never empties
	KindUnfoundedRefusal = string(checker.UnfoundedRefusal) // nothing explains an ErrCompacted, or a Renew that finds its lock lost
	KindNeverWritten     = string(linearizability.NeverWritten)
	KindFailedWrite      = string(checker.FailedWrite)

	// Store.
	KindRevisionWentBack = string(checker.RevisionWentBack)      // not above one that a client had seen before the call
	KindStaleRead        = string(linearizability.StaleRead)     // a read that is not local is behind what a client had seen
	KindTwoStates        = string(checker.TwoStates)             // a write is lost or applied in part, or replicas have diverged
	KindTwoRevisions     = string(checker.TwoRevisions)          // it was applied twice, or replicas number it differently
	KindWrongCondition   = string(checker.WrongCondition)        // a conditional write or a transaction took the wrong branch
	KindIndexWentBack    = string(linearizability.IndexWentBack) // local reads from one process returned an earlier version
	KindNoOrder          = string(linearizability.NoOrder)       // no linearization, for responses without a revision

	// Watches and subscriptions.
	KindGap              = string(checker.Gap) // it left out an event that another response shows
	KindLateStart        = string(checker.LateStart)
	KindEarlyStart       = string(checker.EarlyStart)
	KindRepeatedEvent    = string(checker.Repeated)
	KindEventOutOfOrder  = string(checker.OutOfOrder)
	KindWrongKey         = string(checker.WrongKey)
	KindProgressAhead    = string(checker.ProgressAhead) // beyond an event that it had not delivered
	KindProgressWentBack = string(checker.ProgressBack)  // before its start or its last event
	KindStalledStream    = string(checker.Stalled)       // in the final phase it neither delivered a write nor failed

	// Log and Queue.
	KindLostMessage       = string(checker.LostMessage)      // acknowledged or delivered, but missing in the end
	KindDuplicateMessage  = string(checker.DuplicateMessage) // it has two offsets, or was dequeued twice
	KindTwoMessages       = string(checker.TwoMessages)      // consumers disagree on the order, or an offset was used again
	KindOffsetWentBack    = string(checker.OffsetWentBack)   // before one that a client had seen before the call
	KindMessageOutOfOrder = string(checker.Overtaken)        // with FIFO: received before an older one was requested
	KindDroppedEarly      = string(checker.DroppedEarly)     // it cannot have reached a limit of Retention
	KindTwoConsumers      = string(checker.TwoConsumers)     // received twice within Visibility

	// Transactions, besides KindStaleRead.
	KindAbortedRead      = string(isolation.AbortedRead)
	KindIntermediateRead = string(isolation.IntermediateRead) // its writer changed the key again before it committed
	KindOwnWrite         = string(isolation.OwnWrite)
	KindUnrepeatableRead = string(isolation.UnrepeatableRead)
	KindWrongScan        = string(isolation.WrongScan) // it has a key twice, or one outside its range
	KindLostUpdate       = string(isolation.LostUpdate)
	KindLostTransaction  = string(isolation.LostTransaction)
	KindSeenAndLost      = string(isolation.SeenAndLost) // its client got no response, but another one read from it
	KindHalfApplied      = string(isolation.HalfApplied)
	KindDeletedKey       = string(isolation.DeletedKey)
	KindMixedWrites      = string(isolation.MixedWrites)   // two keys have the writes of two transactions in opposite orders
	KindCircularReads    = string(isolation.CircularReads) // transactions have read from each other
	KindReadSkew         = string(isolation.ReadSkew)      // a transaction saw only a part of what had committed
	KindLongFork         = string(isolation.LongFork)      // two readers saw two commits in opposite orders
	KindWriteSkew        = string(isolation.WriteSkew)     // each transaction changed what another had read
	KindPhantom          = string(isolation.Phantom)       // it rests on a key that is missing from a scan

	// Lock.
	KindTwoHolders    = string(checker.TwoHolders)
	KindSharedToken   = string(linearizability.TwoHolders)
	KindTokenWentBack = string(linearizability.TokenWentBack)
)
