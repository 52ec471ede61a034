package invariant

import "tribune/linearizability/property"

func data() []property.Invariant {
	return []property.Invariant{
		MonotonicIndex, OneResultPerIndex, WakeUp, BlockingQueriesEnd,
		SumOfAccounts, TransactionResponses, FencingTokens, SessionTTL, SessionHealth, EndOfSession, LockHandover,
		LockDelay, SkippedTimeout, WakeUpOfLock, Slots,
	}
}

// The invariants of keys, blocking queries, transactions, sessions and locks.
var (
	MonotonicIndex = property.Invariant{
		Name: "monotonic index",
		Requirement: "`X-Consul-Index` of a key or prefix never decreases in stale reads from one process of a " +
			"server, nor in consistent reads",
		Source: "Consul, \"Blocking queries\"",
	}
	OneResultPerIndex = property.Invariant{
		Name:        "one result per index",
		Requirement: "a key or a prefix has one result per index",
		Source:      "Consul, \"Blocking queries\"",
	}
	WakeUp = property.Invariant{
		Name: "wake-up",
		Requirement: "a query on a key (default mode) or a prefix (consistent mode) does not time out with an " +
			"unchanged index more than 1.5 s after the acknowledgment of a change that began during the " +
			"query. Queries during which a server was paused are exempt",
		Source: "Consul, \"Blocking queries\"",
	}
	BlockingQueriesEnd = property.Invariant{
		Name: "blocking queries end",
		Requirement: "after the faults and the wait for watchers to converge, a query of each watcher succeeds " +
			"within the time for one failed query, plus the wait time and a sixteenth (by the slowest " +
			"clock), plus 3 s",
		Source: "Consul, \"Blocking queries\"",
	}
	SumOfAccounts = property.Invariant{
		Name:        "sum of accounts",
		Requirement: "transactions keep the sum of all accounts",
		Source:      "Jepsen's bank test",
	}
	TransactionResponses = property.Invariant{
		Name:        "transaction responses",
		Requirement: "a response lists an error, or has the results of the steps, in order",
		Source:      "Consul, \"Transactions\"",
	}
	FencingTokens = property.Invariant{
		Name:        "fencing tokens",
		Requirement: "each lock holder has a higher token than all earlier ones",
		Source:      "Kleppmann 2016",
	}
	SessionTTL = property.Invariant{
		Name:        "session TTL",
		Requirement: "no session expires before its TTL, by the fastest clock in the scenario, unless its node leaves",
		Source:      "Consul, \"Sessions\"",
	}
	SessionHealth = property.Invariant{
		Name:        "session health",
		Requirement: "with `bounds`: a session does not end while its health checks pass",
		Source:      "Consul, \"Sessions\"",
	}
	EndOfSession = property.Invariant{
		Name:        "end of a session",
		Requirement: "with `bounds`: a session ends soon after its service or its agent has failed",
		Source:      "Consul, \"Sessions\"",
	}
	LockHandover = property.Invariant{
		Name:        "lock handover",
		Requirement: "with `bounds`: a healthy client gets a free lock within the lock-delay plus 5 s",
		Source:      "Consul, \"Sessions\"",
	}
	LockDelay = property.Invariant{
		Name: "lock-delay",
		Requirement: "after a holder that did not release the lock, nobody acquires it before the lock-delay has " +
			"passed, counted from the earliest time at which the holder's session can have ended",
		Source: "Consul, \"Sessions\"",
	}
	SkippedTimeout = property.Invariant{
		Name: "skipped timeout",
		Requirement: "if a firewall refuses the connections to a leader, its successor destroys no lock holder's session " +
			"within the election timeout; checked for sessions with a TTL, on a LAN, with equal multipliers and no other fault",
		Source: "docs/agent/guarantees.md",
	}
	WakeUpOfLock = property.Invariant{
		Name:        "wake-up of a lock",
		Requirement: "after the faults, a free lock or semaphore slot goes to a waiting program within 8 s",
		Source:      "Consul's Go client, `Lock` and `Semaphore`",
	}
	Slots = property.Invariant{
		Name:        "slots",
		Requirement: "a lock has one holder at any moment, and a semaphore slot has one after the faults",
		Source:      "Consul's Go client, `Lock` and `Semaphore`",
	}
)
