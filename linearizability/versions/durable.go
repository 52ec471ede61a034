package versions

import (
	"fmt"

	"tribune/linearizability"
)

// Durability summarizes what happened to acknowledged writes.
type Durability struct {
	Acknowledged int      // number of acknowledged writes, without those whose condition failed
	Keys         int      // number of keys with a successful consistent read
	Lost         []string // descriptions of lost writes
}

// Durable checks the last successful consistent read of each key. A write is lost if it was acknowledged before
// that read began, and is certainly newer than the state that the read returned.
func Durable(history []linearizability.Op) Durability {
	var d Durability
	last := map[string]linearizability.Op{}
	var names []string
	for _, o := range history {
		switch {
		case o.Kind != linearizability.Get && o.Outcome == linearizability.OK && mayHaveTakenEffect(o):
			d.Acknowledged++
		case o.Kind == linearizability.Get && o.Outcome == linearizability.OK && o.Mode == "consistent":
			if last[o.Key].Key == "" {
				names = append(names, o.Key)
			}
			if last[o.Key].Call <= o.Call {
				last[o.Key] = o
			}
		}
	}
	d.Keys = len(names)
	all := groupByKey(history)
	for _, name := range names {
		read := last[name]
		if age, write := all[name].age(read); age > 0 {
			d.Lost = append(d.Lost, fmt.Sprintf("%s, acknowledged at %v, is lost: at %v a read found an older state: %s",
				describeWrite(write), write.Return, read.Call, describeRead(read)))
		}
	}
	return d
}

// OfTransactions splits transactions into operations on single keys, to be checked with other
// operations. It keeps only a transaction's last write to each key. It leaves out failed and rolled-back
// transactions, check steps, reads without a response, and reads of a transaction's own writes.
func OfTransactions(history []linearizability.Txn) []linearizability.Op {
	var all []linearizability.Op
	for _, t := range history {
		if t.Outcome == linearizability.Failed || t.Outcome == linearizability.OK && !t.Done {
			continue
		}
		written := map[string]linearizability.Op{}
		var order []string
		for _, s := range t.Steps {
			o := linearizability.Op{Client: t.Client, Key: s.Key, Outcome: t.Outcome, Call: t.Call, Return: t.Return}
			switch s.Verb {
			case linearizability.StepSet, linearizability.StepCAS:
				o.Kind = linearizability.Put
				o.Value = s.Value
			case linearizability.StepDelete, linearizability.StepDeleteCAS:
				o.Kind = linearizability.Delete
			case linearizability.StepGet, linearizability.StepGetOrEmpty:
				if _, ownWrite := written[s.Key]; t.Outcome == linearizability.OK && !ownWrite {
					o.Kind = linearizability.Get
					o.Mode = "consistent"
					o.Found = s.Found
					o.Seen = s.Seen
					o.SeenAt = s.SeenAt
					all = append(all, o)
				}
				continue
			default:
				continue
			}
			if _, repeated := written[s.Key]; !repeated {
				order = append(order, s.Key)
			}
			written[s.Key] = o
		}
		for _, key := range order {
			all = append(all, written[key])
		}
	}
	return all
}
