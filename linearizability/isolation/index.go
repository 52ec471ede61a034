package isolation

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

// The times before and after all others.
const (
	always = time.Duration(math.MinInt64)
	never  = time.Duration(math.MaxInt64)
)

// A check is the state of a call of Check. Its slices of transactions, reads and versions are allocated once, which is faster,
// and keeps pointers into them valid.
type check struct {
	Rules
	txns        []txn  // by call
	byFreshness []*txn // by txn.fresh
	keys        []*key // by name
	byName      map[string]*key
	ranges      map[[2]string][]*key // the results of keysOf
	reads       []read               // by transaction
	versions    []version            // by transaction

	scans      int    // those that have been replayed
	unresolved []*txn // committed, but their reads have not been looked at
	orders     []order
	findings   []*finding
}

// A txn is a transaction, and what the check knows of it.
type txn struct {
	*Txn
	position    int32 // in the history
	index       int32 // in check.txns
	isCommitted bool
	isLost      bool // a finding says that a write of it is gone
	// known is the time by which it had committed for certain. witness is the reader that shows that, unless its own Return does.
	known   time.Duration
	witness *txn
	fresh   time.Duration // it must see each transaction that was known before this time

	reads     []read
	writes    []version
	wrongScan *key     // one that a scan should not have returned
	survivor  *version // the one of its writes that was found last
}

// A key has the versions of one name.
type key struct {
	name    string
	puts    int
	byValue map[string]*version // all puts, also those that nobody may see
	initial version             // its absence before the first write

	// The final writes of the transactions that have not failed, by call.
	versions []*version
	deletes  []*version // those of versions that are deletions
	idle     []*version // not among versions: deletions of what their own transaction has created

	use      use        // by the transaction that is being replayed
	absences []*version // see check.findAbsence
	outdated *version   // of those that have left absences, the one that was replaced last
	earliest []*version // see check.findOverwriter
}

// A version is a value of a key, or its absence.
type version struct {
	key     *key
	value   string // "": absent
	writer  *txn   // nil: the key has never existed
	isFinal bool   // others may see it, if its writer commits
	basis   *read  // the writer's last read of the key before its first write; nil if there is none

	// Versions that follow it. The writer of successor has read it, and that of overwriter began after it was known.
	successor, overwriter *version
	later                 []*version

	lastReader *txn          // of its readers, the one with the latest txn.fresh
	lastSeen   time.Duration // the latest call of a transaction that read it or a descendant
	lastFound  time.Duration // like lastSeen, without the reads that found nothing: a loss would explain those too
}

// A read is a transaction's read of a key, unless it saw its own write or the same as before.
type read struct {
	by     *txn
	key    *key
	value  string
	byScan bool
	of     *version // what it saw; nil if that is ambiguous, or if the read has been reported
	write  *version // the final one whose basis it is, if any

	// What it contradicts within its transaction, if anything.
	own     *version
	earlier *read
}

// known returns the time by which a version existed for certain.
func (v *version) known() time.Duration {
	if v.writer == nil {
		return always
	}
	return v.writer.known
}

// A size counts the parts of a history.
type size struct {
	txns, steps, writes, entries int
	reads                        int // without those of scans
	scanned                      int // the keys in the ranges of scans
}

// exceededLimit describes the limit that a history exceeds, or returns "".
func (s size) exceededLimit() string {
	const (
		maxSize        = 100_000_000 // keeps the indices of edges within an int32
		freeScanned    = 4_000_000
		scannedPerItem = 16
	)
	items := s.txns + s.steps + s.entries
	maxScanned := max(freeScanned, scannedPerItem*items)
	switch {
	case s.scanned > maxScanned:
		return fmt.Sprintf("the ranges of the scans have %d keys in all, and the limit for this history is %d: "+
			"scan smaller ranges, or use fewer keys", s.scanned, maxScanned)
	case items+s.scanned > maxSize:
		return fmt.Sprintf("the history has %d transactions, steps and scanned keys, and the limit is %d", items+s.scanned, maxSize)
	}
	return ""
}

// index validates and sorts the transactions, and collects the keys.
func (c *check) index(history []Txn) (size, error) {
	s := size{txns: len(history)}
	c.byName = map[string]*key{}
	c.ranges = map[[2]string][]*key{}
	for i := range history {
		if err := history[i].validate(); err != nil {
			return s, malformed(i, err)
		}
		for j := range history[i].Steps {
			c.indexStep(&history[i].Steps[j], &s)
		}
	}
	slices.SortFunc(c.keys, func(a, b *key) int { return strings.Compare(a.name, b.name) })
	for i := range history {
		for j := range history[i].Steps {
			if step := &history[i].Steps[j]; step.Action == Scan && !history[i].hasFailed() {
				s.scanned += len(c.keysOf(step))
			}
		}
	}
	c.sortTxns(history)
	return s, c.validateSessions()
}

// malformed names the transaction of an error by its position, since a malformed history may lack IDs too.
func malformed(position int, err error) error {
	return fmt.Errorf("transaction %d of the history: %w", position, err)
}

func (c *check) indexStep(step *Step, s *size) {
	s.steps++
	switch step.Action {
	case Scan:
		s.entries += len(step.Entries)
		for _, e := range step.Entries {
			c.addKey(e.Key)
		}
	case Get:
		s.reads++
		c.addKey(step.Key)
	case Delete:
		s.writes++
		c.addKey(step.Key)
	case Put:
		s.writes++
		c.addKey(step.Key).puts++
		if step.Replaces != nil {
			s.reads++
		}
	}
}

func (c *check) addKey(name string) *key {
	k := c.byName[name]
	if k == nil {
		k = &key{name: name}
		k.initial = version{key: k, isFinal: true, lastSeen: always}
		c.byName[name] = k
		c.keys = append(c.keys, k)
	}
	return k
}

// keysOf returns the keys in the range of a scan.
func (c *check) keysOf(scan *Step) []*key {
	bounds := [2]string{scan.Key, scan.To}
	keys, isKnown := c.ranges[bounds]
	if !isKnown {
		compare := func(k *key, name string) int { return strings.Compare(k.name, name) }
		from, _ := slices.BinarySearchFunc(c.keys, scan.Key, compare)
		length, _ := slices.BinarySearchFunc(c.keys[from:], scan.To, compare)
		keys = c.keys[from : from+length]
		c.ranges[bounds] = keys
	}
	return keys
}

// sortTxns fills in c.txns and c.byFreshness.
func (c *check) sortTxns(history []Txn) {
	type place struct {
		call, end time.Duration
		position  int32
	}
	places := make([]place, len(history))
	for i := range history {
		t := &history[i]
		places[i] = place{t.Call, t.Return, int32(i)}
		if t.Return < t.Call { // it has none
			places[i].end = never
		}
	}
	slices.SortFunc(places, func(a, b place) int {
		if a.call != b.call {
			return cmp.Compare(a.call, b.call)
		}
		return cmp.Or(cmp.Compare(a.end, b.end), cmp.Compare(a.position, b.position))
	})

	c.txns = make([]txn, len(history))
	c.byFreshness = make([]*txn, len(history))
	for i, p := range places {
		t := &c.txns[i]
		*t = txn{Txn: &history[p.position], position: p.position, index: int32(i), known: never, fresh: always}
		if t.isAcknowledged() {
			t.known = t.Return
		}
		switch {
		case c.Order == RealTime:
			t.fresh = t.Call
		case t.Settled > 0:
			t.fresh = t.Settled
		}
		c.byFreshness[i] = t
	}
	if c.Order != RealTime {
		slices.SortStableFunc(c.byFreshness, func(a, b *txn) int { return cmp.Compare(a.fresh, b.fresh) })
	}
}
