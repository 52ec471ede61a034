package isolation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"tribune/linearizability"
)

// A finding is an anomaly, with the parts of its text.
type finding struct {
	kind     linearizability.AnomalyKind
	key      *key
	txns     []*txn // those that its proof needs; those of the cycle come first
	labels   map[*txn]string
	headline string
	cycle    []string // see linearizability.Anomaly.Cycle
	notes    []string
}

// newFinding adds a finding whose first transactions are the given ones.
func (c *check) newFinding(kind linearizability.AnomalyKind, k *key, txns ...*txn) *finding {
	f := &finding{kind: kind, key: k, labels: map[*txn]string{}}
	for _, t := range txns {
		f.name(t)
	}
	c.findings = append(c.findings, f)
	return f
}

// name returns the label of a transaction, and adds the transaction if it is new.
func (f *finding) name(t *txn) string {
	if f.labels[t] == "" {
		f.labels[t] = linearizability.Label(len(f.txns))
		f.txns = append(f.txns, t)
	}
	return f.labels[t]
}

func (f *finding) note(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(f.notes, text) {
		f.notes = append(f.notes, text)
	}
}

// provenAt returns the time at which the clients had seen all of the finding.
func (f *finding) provenAt() time.Duration {
	at := always
	for _, t := range f.txns {
		at = max(at, t.Call, t.Return)
	}
	return at
}

// anomalies returns the first findings of each kind.
func (c *check) anomalies() (all []linearizability.Anomaly) {
	const maxPerKind = 20
	vagueness := func(f *finding) int { // any defect can show in a scan, so the other kinds say more
		if f.kind == Phantom {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(c.findings, func(a, b *finding) int {
		return cmp.Or(
			cmp.Compare(len(a.txns), len(b.txns)),
			cmp.Compare(vagueness(a), vagueness(b)),
			cmp.Compare(a.provenAt(), b.provenAt()),
		)
	})
	counts := map[linearizability.AnomalyKind]int{}
	for _, f := range c.findings {
		counts[f.kind]++
		if counts[f.kind] <= maxPerKind {
			all = append(all, f.anomaly())
		}
	}
	return all
}

func (f *finding) anomaly() linearizability.Anomaly {
	a := linearizability.Anomaly{Kind: f.kind, Key: f.key.name, At: f.txns[0].Call, Cycle: f.cycle}
	lines := []string{f.headline + "."}
	for i, why := range f.cycle {
		before, after := f.txns[i], f.txns[(i+1)%len(f.cycle)]
		lines = append(lines, fmt.Sprintf("%s must come before %s, since %s.", f.name(before), f.name(after), why))
	}
	for _, note := range f.notes {
		lines = append(lines, note+".")
	}
	for _, t := range f.txns {
		a.Ops = append(a.Ops, t.ID)
		lines = append(lines, f.name(t)+": "+t.String())
	}
	a.Text = strings.Join(lines, "\n  ")
	return a
}

// String says what was read, for a sentence such as "A read k=v".
func (r *read) String() string {
	text := r.key.name + "=" + r.value
	if r.value == "" {
		text = "that " + r.key.name + " did not exist"
	}
	if r.byScan {
		text += " (in a scan)"
	}
	return text
}

// String says what its writer did, for a sentence such as "A wrote k=v".
func (v *version) String() string {
	if v.value == "" {
		return "deleted " + v.key.name
	}
	return "wrote " + v.key.name + "=" + v.value
}
