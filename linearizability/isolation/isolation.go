package isolation

import (
	"fmt"

	"tribune/linearizability"
)

// Level is what a database promises about transactions that overlap.
type Level int

const (
	// ReadCommitted transactions see only committed writes, and their writes do not interleave.
	ReadCommitted Level = iota + 1
	// SnapshotIsolation transactions read one state. Two that overlap do not both change a key, even without reading it.
	SnapshotIsolation
	// Serializable transactions seem to run one after the other.
	Serializable
)

// Order says which earlier commits a transaction must see.
type Order int

const (
	// RealTime transactions see each commit that a client knew of when they began.
	RealTime Order = iota
	// SessionOrder transactions see what earlier ones of their session have read or written.
	SessionOrder
	// AnyOrder transactions may see an old state.
	AnyOrder
)

// Rules are what a database promises. Serializable in RealTime is also known as strict serializability.
type Rules struct {
	Level Level // required
	Order Order
}

// The kinds of anomalies. The comments have Adya's names.
const (
	NeverWritten = linearizability.NeverWritten
	StaleRead    = linearizability.StaleRead // it misses a commit that the Order makes it see

	AbortedRead      linearizability.AnomalyKind = "read of an aborted write"      // G1a
	IntermediateRead linearizability.AnomalyKind = "read of an intermediate write" // G1b
	OwnWrite         linearizability.AnomalyKind = "own write not seen"
	UnrepeatableRead linearizability.AnomalyKind = "read that is not repeatable"
	WrongScan        linearizability.AnomalyKind = "wrong scan" // it has a key twice, or one outside its range

	// A commit is missed, and no later transaction sees it.
	LostTransaction linearizability.AnomalyKind = "lost transaction"
	SeenAndLost     linearizability.AnomalyKind = "transaction seen and then lost" // its client got no response
	HalfApplied     linearizability.AnomalyKind = "half-applied transaction"
	DeletedKey      linearizability.AnomalyKind = "deleted key that returns"

	LostUpdate    linearizability.AnomalyKind = "lost update"
	MixedWrites   linearizability.AnomalyKind = "interleaved writes" // G0
	CircularReads linearizability.AnomalyKind = "circular reads"     // G1c
	ReadSkew      linearizability.AnomalyKind = "read skew"          // G-single
	LongFork      linearizability.AnomalyKind = "long fork"          // G-nonadjacent
	WriteSkew     linearizability.AnomalyKind = "write skew"         // G2-item
	Phantom       linearizability.AnomalyKind = "phantom"            // it rests on a key that is missing from a scan
)

// Result is the result of a check.
type Result struct {
	Verdict linearizability.Verdict
	// Anomalies has up to 20 of each kind if the verdict is Violated, those with the fewest transactions first. The first line
	// of a text says what is wrong. The others say why, and list the steps of the transactions, which they call A, B and so on.
	Anomalies []linearizability.Anomaly
	// Limit says which limit a history has exceeded, if the verdict is Undecided and there is no error.
	Limit string
}

// Check checks a history, whose transactions may be in any order. It does not change the history.
//
// It returns an error for a malformed history, with the verdict Undecided. That is also the verdict beyond two limits.
// A history may have 100 million transactions, steps and scanned keys together. And the keys in the ranges of its scans, counted
// for each scan, may be 4 million or 16 times the size of the history, whichever is more.
func Check(history []Txn, rules Rules) (Result, error) {
	undecided := Result{Verdict: linearizability.Undecided}
	if err := rules.validate(); err != nil {
		return undecided, err
	}
	c := &check{Rules: rules}
	size, err := c.index(history)
	if err != nil {
		return undecided, err
	}
	if undecided.Limit = size.exceededLimit(); undecided.Limit != "" {
		return undecided, nil
	}
	if err := c.replayAll(size); err != nil {
		return undecided, err
	}

	c.resolveValues()
	c.resolveAbsences()
	c.checkFreshness()
	c.checkSessions()
	c.checkForks()
	c.orderVersions()
	c.checkCycles()
	if len(c.findings) > 0 {
		return Result{Verdict: linearizability.Violated, Anomalies: c.anomalies()}, nil
	}
	return Result{Verdict: linearizability.Holds}, nil
}

func (r Rules) validate() error {
	switch {
	case r.Level < ReadCommitted || r.Level > Serializable:
		return fmt.Errorf("the level is %d, want ReadCommitted, SnapshotIsolation or Serializable", r.Level)
	case r.Order < RealTime || r.Order > AnyOrder:
		return fmt.Errorf("the order is %d, want RealTime, SessionOrder or AnyOrder", r.Order)
	}
	return nil
}
