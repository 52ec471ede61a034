package versions

import (
	"fmt"
	"time"

	"tribune/linearizability"
	"tribune/linearizability/spread"
)

// Staleness summarizes the age of reads. The age is the time from the first acknowledgement of a write
// that is certainly newer than the returned value to the call of the read; zero if there was none before the call.
type Staleness struct {
	Reads int           `json:"reads"` // successful reads
	Fresh int           `json:"fresh"` // reads with age zero
	Age   spread.Spread `json:"age"`   // ages of all reads
}

// String returns the number of reads, the percentage of fresh ones and, unless all are fresh, the ages.
func (s Staleness) String() string {
	if s.Reads == 0 {
		return "no reads"
	}
	noun := "reads"
	if s.Reads == 1 {
		noun = "read"
	}
	text := fmt.Sprintf("%d %s, %.1f %% fresh", s.Reads, noun, 100*float64(s.Fresh)/float64(s.Reads))
	if s.Fresh == s.Reads {
		return text
	}
	return fmt.Sprintf("%s, p50 %v, p99 %v, at most %v old", text, spread.Short(s.Age.P50), spread.Short(s.Age.P99),
		spread.Short(s.Age.Max))
}

// Measure returns the staleness of the reads of a history by their mode.
func Measure(history []linearizability.Op) map[string]Staleness {
	all := groupByKey(history)
	ages := map[string][]time.Duration{}
	for _, o := range history {
		if o.Kind == linearizability.Get && o.Outcome == linearizability.OK {
			age, _ := all[o.Key].age(o)
			ages[o.Mode] = append(ages[o.Mode], age)
		}
	}
	byMode := map[string]Staleness{}
	for mode, a := range ages {
		s := Staleness{Reads: len(a), Age: spread.Of(a)}
		for _, d := range a {
			if d == 0 {
				s.Fresh++
			}
		}
		byMode[mode] = s
	}
	return byMode
}

// age returns the age of a read and, unless that is zero, the newer write from which it is measured.
func (k *keyHistory) age(read linearizability.Op) (time.Duration, linearizability.Op) {
	c := k.firstOverwrite(read)
	if c.ackedAt >= read.Call {
		return 0, linearizability.Op{}
	}
	return read.Call - c.ackedAt, c.write
}

// TooOld reports reads that were too old. A consistent read must be fresh. A stale read may be as old as
// the age that the server reported (X-Consul-LastContact), capped by
// max_stale if that is set, plus lag. Default reads have no limit.
func TooOld(history []linearizability.Op, lag time.Duration) []string {
	return TooOldBy(history, func(_ linearizability.Op, reported time.Duration) time.Duration { return reported + lag })
}

// TooOldBy is like TooOld, but asks limit how old each stale read may be, given the capped age that its server reported. So
// the caller can allow for that server's clock.
func TooOldBy(history []linearizability.Op, limit func(read linearizability.Op, reported time.Duration) time.Duration) []string {
	return checkAges(history, func(o linearizability.Op) time.Duration {
		switch {
		case o.Mode == "stale" && o.MaxStale > 0:
			return limit(o, min(o.Contact, o.MaxStale))
		case o.Mode == "stale":
			return limit(o, o.Contact)
		case o.Mode == "consistent":
			return 0
		}
		return never
	})
}

// OlderThan reports reads of a mode that were older than a limit.
func OlderThan(history []linearizability.Op, mode string, limit time.Duration) []string {
	return checkAges(history, func(o linearizability.Op) time.Duration {
		if o.Mode == mode {
			return limit
		}
		return never
	})
}

// checkAges reports each read whose age exceeds allowed(read).
func checkAges(history []linearizability.Op, allowed func(linearizability.Op) time.Duration) []string {
	all := groupByKey(history)
	var violations []string
	for _, o := range history {
		if o.Kind != linearizability.Get || o.Outcome != linearizability.OK {
			continue
		}
		limit := allowed(o)
		if age, write := all[o.Key].age(o); age > limit {
			violations = append(violations, fmt.Sprintf(
				"client %d read %s from %s at %v (%s), %v after %s was acknowledged; the limit is %v",
				o.Client, describeRead(o), o.ServedBy, o.Call, o.Mode, age, describeWrite(write), limit))
		}
	}
	return violations
}

// describeRead describes the result of a read.
func describeRead(o linearizability.Op) string {
	if !o.Found {
		return "no " + o.Key
	}
	return fmt.Sprintf("%s=%s@%d", o.Key, o.Seen, o.SeenAt)
}

// describeWrite describes a write.
func describeWrite(o linearizability.Op) string {
	if !isPut(o) {
		return fmt.Sprintf("the deletion of %s by client %d", o.Key, o.Client)
	}
	return fmt.Sprintf("%s=%s of client %d", o.Key, o.Value, o.Client)
}
