package isolation

import "fmt"

// This file turns the steps of each transaction into reads and versions. It judges nothing, since it is not yet known which
// transactions have committed.

// A use is what a transaction has done with a key so far.
type use struct {
	by       *txn
	last     *read    // its last read before its first write
	own      *version // its last write
	hasFound bool     // it has read or written a value

	scan    int    // the number of the last scan that has returned the key
	scanned string // the value that it returned
}

// useOf returns the use of a key by the transaction that is being replayed.
func (t *txn) useOf(k *key) *use {
	if k.use.by != t {
		k.use = use{by: t}
	}
	return &k.use
}

// replayAll fills in the reads and the versions.
func (c *check) replayAll(s size) error {
	c.reads = make([]read, 0, s.reads+s.scanned)
	c.versions = make([]version, 0, s.writes)
	for _, k := range c.keys {
		if k.puts > 0 {
			k.byValue = make(map[string]*version, k.puts)
		}
	}
	for i := range c.txns {
		t := &c.txns[i]
		if err := c.replay(t); err != nil {
			return malformed(int(t.position), err)
		}
	}
	return nil
}

func (c *check) replay(t *txn) error {
	firstRead, firstWrite := len(c.reads), len(c.versions)
	for i := range t.Steps {
		if err := c.replayStep(t, &t.Steps[i]); err != nil {
			return fmt.Errorf("step %d: %w", i, err)
		}
	}
	t.reads = c.reads[firstRead:]
	t.writes = c.versions[firstWrite:]
	if t.hasFailed() {
		return nil
	}
	for i := range t.writes {
		if w := &t.writes[i]; w == w.key.use.own {
			c.addFinal(w)
		}
	}
	return nil
}

func (c *check) replayStep(t *txn, step *Step) error {
	if t.hasFailed() && step.Action != Put { // it matters only that nobody sees its values
		return nil
	}
	if step.Action == Scan {
		c.replayScan(t, step)
		return nil
	}
	k := c.byName[step.Key]
	if step.Action == Get {
		c.replayRead(t, k, step.Value, false)
		return nil
	}
	if step.Replaces != nil {
		c.replayRead(t, k, *step.Replaces, false)
	}
	return c.replayWrite(t, k, step.Value)
}

// replayScan treats a scan as a read of each key in its range.
func (c *check) replayScan(t *txn, step *Step) {
	c.scans++
	for _, e := range step.Entries {
		k := c.byName[e.Key]
		u := t.useOf(k)
		isWrong := u.scan == c.scans || e.Key < step.Key || e.Key >= step.To
		if isWrong && t.wrongScan == nil {
			t.wrongScan = k
		}
		u.scan, u.scanned, u.hasFound = c.scans, e.Value, true
	}
	if t.wrongScan != nil { // what it lacks says little
		return
	}
	for _, k := range c.keysOf(step) {
		value := ""
		if u := t.useOf(k); u.scan == c.scans {
			value = u.scanned
		}
		c.replayRead(t, k, value, true)
	}
}

func (c *check) replayRead(t *txn, k *key, value string, byScan bool) {
	u := t.useOf(k)
	u.hasFound = u.hasFound || value != ""
	add := func() *read {
		c.reads = append(c.reads, read{by: t, key: k, value: value, byScan: byScan})
		return &c.reads[len(c.reads)-1]
	}
	// Under read committed, two reads that find nothing may follow different deletions.
	isRepeated := u.last != nil && u.last.value == value && (value != "" || c.Level > ReadCommitted)
	switch {
	case u.own != nil && u.own.value == value:
	case u.own != nil:
		add().own = u.own
	case isRepeated:
		u.last.byScan = u.last.byScan && byScan
	case u.last != nil && c.Level > ReadCommitted:
		add().earlier = u.last
	default:
		u.last = add()
	}
}

// replayWrite replays a put, or a deletion if the value is "".
func (c *check) replayWrite(t *txn, k *key, value string) error {
	u := t.useOf(k)
	c.versions = append(c.versions, version{key: k, value: value, writer: t, basis: u.last, lastSeen: always, lastFound: always})
	u.own = &c.versions[len(c.versions)-1]
	if value == "" {
		if !u.hasFound {
			return fmt.Errorf("it deletes the key %q, which it has neither found nor written", k.name)
		}
		return nil
	}
	if other := k.byValue[value]; other != nil {
		return fmt.Errorf("it writes %q to the key %q, as transaction %d has done: the values of a key must differ",
			value, k.name, other.writer.position)
	}
	k.byValue[value] = u.own
	u.hasFound = true
	return nil
}

// addFinal adds a transaction's last write of a key to the versions of that key.
func (c *check) addFinal(w *version) {
	k := w.key
	// To create a key and delete it again need not be a write. Under read committed, the put may have replaced a newer value.
	wasMissing := w.basis != nil && w.basis.value == ""
	if w.value == "" && wasMissing && c.Level > ReadCommitted {
		k.idle = append(k.idle, w)
		return
	}
	w.isFinal = true
	k.versions = append(k.versions, w)
	if w.value == "" {
		k.deletes = append(k.deletes, w)
	}
	if w.basis != nil {
		w.basis.write = w
	}
}
