package mutants

import (
	"cmp"
	"slices"

	"tribune/sim/detrt/overlay"
)

// Mutant is a deliberate bug with the scenario that must catch it.
type Mutant struct {
	// Name is short and unique: "stale-consistent-read".
	Name string
	// Area is the affected part of the agent: "raft".
	Area string
	// Bug describes the wrong behaviour in a sentence.
	Bug string
	// Origin is the public issue or pull request of the real bug, as "hashicorp/raft#697"; empty if
	// there is none.
	Origin string
	// Patches create the bug.
	Patches []overlay.Patch
	// Scenario is the name of the built-in file with a check that must fail.
	Scenario string
	// Check, if not empty, is the check that must fail. Other failures then do not count as a catch.
	Check string
	// MaxSeeds is the number of seeds after which the mutant counts as missed: 40, unless its definition needs more.
	// For a mutant that escapes, it is the number that was tried.
	MaxSeeds int
	// Escapes is the reason why the scenario misses the mutant; empty for the mutants that All returns.
	Escapes string
}

// All returns the mutants that the scenarios catch.
func All() []Mutant {
	return slices.DeleteFunc(written(), func(m Mutant) bool { return m.Escapes != "" })
}

// Escaped returns the mutants that their scenarios do not catch within a reasonable time.
func Escaped() []Mutant {
	return slices.DeleteFunc(written(), func(m Mutant) bool { return m.Escapes == "" })
}

// defaultMaxSeeds is generous, since any change of the agent alters which seeds catch a mutant, and a run stops at the
// first catch. A mutant that one seed in five catches is missed with a probability of about 1 in 7,500.
const defaultMaxSeeds = 40

func written() []Mutant {
	all := definitions()
	for i := range all {
		all[i].MaxSeeds = cmp.Or(all[i].MaxSeeds, defaultMaxSeeds)
	}
	return all
}

func definitions() []Mutant {
	return slices.Concat([]Mutant{
		staleConsistentRead(),
		serveBeforeBarrier(),
		trustedVerifyLeader(),
		endlessLease(),
		lateWatch(),
		sleepsThroughDeletes(),
		oneKeyOfAList(),
		endlessWait(),
		filterKeepsOldResult(),
		missedFlip(),
		tombstonesNotKept(),
		dnsIncludesCritical(),
		uiIgnoresNode(),
		dnsOfAnyAge(),
		queryIncludesCritical(),
		blindCAS(),
		twoNames(),
		takenName(),
		txnHalfway(),
		clockInTheStateMachine(),
		oneServerDiverges(),
		verifyAtAnyIndex(),
		verifySkipsFollowers(),
		restoreLosesIndex(),
		exportLosesIndexes(),
		ignoredLockDelay(),
		expiredWithoutDelay(),
		lockDelayForgotten(),
		survivingLock(),
		ttlNotReset(),
		sessionOutlivesCheck(),
		resentWrite(),
		silentCheck(),
		greedyAntiEntropy(),
		orphanedService(),
		serviceWithoutChecks(),
		endlessSync(),
		lostRegistration(),
		immortalNode(),
		forgetfulLeader(),
		noRejoin(),
		discoveredOnce(),
		meekRefutation(),
		noRefutation(),
		saidOnce(),
		erasedAlive(),
		leaveOnlyQueued(),
		incarnationForgotten(),
		nowhere(),
		driftingFit(),
		eventTwice(),
		eventTakenForAnother(),
		eventCrowdedOut(),
		lostFsync(),
		uncheckedLog(),
		unsyncedSnapshot(),
		logUsedAfterFailure(),
		ignoredWriteError(),
		indexlessSegment(),
		leakedBacklog(),
		ackBeforeLeaderSync(),
		earlyAck(),
		uncommittedAck(),
		forgottenVote(),
		unstoredVote(),
		noPreVote(),
		stalledLeader(),
		shrinkingGroup(),
		leaderLoopDies(),
		overtakenSnapshot(),
		unheardSnapshot(),
		logBehindItsSnapshot(),
		pipelinedReplication(),
		earlyGossipEncryption(),
		earlyTLSVerification(),
		unsyncedKeyring(),
		halfReload(),
		expiredCertificate(),
		futureCertificate(),
		raftFromAnyServer(),
		leakedWatch(),
		oldVersionsKept(),
		oldLeaveIntent(),
		snapshotAheadOfItsIndex(),
		snapshotOfADeposedLeader(),
	}, wanMutants(), registrationMutants(), backupMutants(), aclMutants(), loginMutants(), apiMutants(), auditMutants(), removalMutants(),
		lifeMutants(), operatorMutants(), availabilityMutants(), degradedMutants(),
		nameMutants(), answerMutants(), certificateMutants(), writeMutants(), upgradeMutants(), sharedReadMutants(), stepMutants(),
		outageMutants(), modelMutants(), trustMutants(), defaultMutants(),
		excusedMutants(), ruleMutants(), neighborMutants(), tourMutants(), overdueMutants())
}
