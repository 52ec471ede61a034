package harness

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

// storeFeatures are the optional parts of a Store.
type storeFeatures struct {
	deletes, swaps, txns, compactions, watches, progress bool
	prefixes, pastReads, localReads, coalesces           bool
	maxValueSize                                         int
}

// configure fills in the keys of a system, and the reads on which its nodes must agree.
func (f storeFeatures) configure(s *System) error {
	if len(s.Keys) == 0 {
		s.Keys = []string{"x", "y", "z"}
	}
	for _, o := range s.Agree {
		if !f.localReads || o.Kind != linearizability.Get || !slices.Contains(s.Keys, o.Key) {
			return fmt.Errorf("a Store cannot execute %q of Agree: it needs LocalReads, and a get of one of the Keys",
				checker.DescribeRequest(o))
		}
	}
	switch {
	case !f.localReads || len(s.serving()) < 2 || s.Agree != nil:
	case f.prefixes:
		s.Agree = []linearizability.Op{{Kind: linearizability.Get, Key: allKeys(s.Keys)}}
	default:
		for _, key := range s.Keys {
			s.Agree = append(s.Agree, linearizability.Op{Kind: linearizability.Get, Key: key})
		}
	}
	s.loads.carry(oldKeys, cmp.Or(f.maxValueSize, maxValueSize))
	return inRange("MaxValueSize", f.maxValueSize, 0, maxValueSize)
}

// commonPrefix returns the longest prefix of all keys.
func commonPrefix(keys []string) string {
	prefix := []rune(keys[0])
	for _, key := range keys {
		for !strings.HasPrefix(key, string(prefix)) {
			prefix = prefix[:len(prefix)-1]
		}
	}
	return string(prefix)
}

// allKeys returns the Op.Key of a request for all keys.
func allKeys(keys []string) string { return commonPrefix(keys) + "*" }

// storeGenerator generates the operations of a Store.
type storeGenerator struct {
	storeFeatures // those that the run uses
	run           *run
	store         storeClient
	keys          []string
	busy          []string // those of keys that are no old data
	keyCarrier

	kinds          []linearizability.Kind // of the operations; a kind that occurs twice is twice as likely
	values         values
	streams        streamPlan
	pastReadsInTxn bool
	futureWatches  bool
	quietEvery     time.Duration // in the last third of each such period, clients change no key; 0: never

	// What the clients know. They share it, so that they can aim at revisions that other clients have caused.
	latest    int64
	compacted int64            // the highest revision of a compaction that was requested
	modified  map[string]int64 // by key: the revision of its value; 0: it does not exist
}

// newStoreGenerator chooses the features that a run uses, and how often.
func newStoreGenerator(r *run, rng *rand.Rand, store storeClient, f storeFeatures) *storeGenerator {
	keys := r.system.Keys
	g := &storeGenerator{storeFeatures: f, run: r, store: store, keys: keys, busy: r.load.busy(keys)}
	r.world.OutOfBand(func() { g.modified = map[string]int64{} }) // its seed would change the runs of saved cases
	add := func(supported bool, kind linearizability.Kind, weights ...int) bool {
		if weight := pick(rng, weights...); supported {
			g.kinds = append(g.kinds, slices.Repeat([]linearizability.Kind{kind}, weight)...)
		}
		return slices.Contains(g.kinds, kind)
	}
	add(true, linearizability.Get, 4, 12)
	add(true, linearizability.Put, 4, 12)
	g.deletes = add(f.deletes, linearizability.Delete, 0, 1, 4, 8)
	add(f.swaps, linearizability.CAS, 0, 2, 8)
	add(f.txns, checker.Transact, 0, 2, 8)
	add(f.compactions, checker.Compact, 0, 1, 1, 4)

	g.keyCarrier = keyCarrier{load: r.load, canDelete: g.deletes, operation: g.keyOperation}
	g.values = newValues(rng, f.maxValueSize)
	g.pastReadsInTxn = rng.IntN(4) == 0 && f.pastReads
	g.futureWatches = rng.IntN(2) == 0
	g.quietEvery = pick[time.Duration](rng, 0, 0, 10, 50) * r.system.Every
	g.streams = newStreamPlan(rng, g)
	if rng.IntN(2) == 0 && f.progress {
		g.streams.poke = store.requestProgress
	}
	return g
}

func (g *storeGenerator) next(s *session) request {
	if g.watches {
		s.startStreams(g.streams)
	}
	c, rng := s.client, s.client.Rand()
	kind, key := pick(rng, g.kinds...), pick(rng, g.busy...)
	quiet := g.quietEvery > 0 && g.run.world.Now()%g.quietEvery > g.quietEvery*2/3
	switch {
	case kind == checker.Compact && g.latest > g.compacted:
		g.compacted = pick(rng, g.latest, g.between(rng, g.compacted+1, g.latest))
		return g.compactRequest(g.compacted)
	case kind == linearizability.Get || kind == checker.Compact || quiet:
		return g.readRequest(g.newRead(rng, key))
	case kind == checker.Transact:
		return g.writeRequest(kind, g.newTxn(c))
	case kind == linearizability.Delete:
		return g.writeRequest(kind, checker.Txn{Then: []checker.Step{{Kind: kind, Key: key}}})
	}
	t := checker.Txn{Then: []checker.Step{{Kind: linearizability.Put, Key: key, Value: g.values.name(c, "")}}}
	if kind == linearizability.CAS {
		t.If = []checker.Condition{g.newCondition(rng, key)}
	}
	return g.writeRequest(kind, t)
}

// keyOperation implements keyCarrier.operation.
func (g *storeGenerator) keyOperation(c *Client, kind linearizability.Kind, key string) linearizability.Op {
	switch kind {
	case linearizability.Put:
		return c.session.prepare(g.putting(c, key)())
	case linearizability.Delete:
		return c.session.prepare(g.deleting(key)())
	}
	return c.session.prepare(g.readRequest(Read{Key: key}))
}

// between returns a revision from lo to hi, or lo if hi is less.
func (*storeGenerator) between(rng *rand.Rand, lo, hi int64) int64 {
	return lo + rng.Int64N(max(hi-lo, 0)+1)
}

// pastRevision returns a revision that the store has had, or 0 if the clients know none. It prefers the limits of the
// store's history, and includes revisions that are compacted.
func (g *storeGenerator) pastRevision(rng *rand.Rand) int64 {
	revision := pick(rng, g.latest, g.compacted, g.compacted, g.compacted-1, g.compacted+1,
		g.between(rng, g.compacted, g.latest), g.between(rng, g.latest-10, g.latest), g.between(rng, 1, g.latest))
	return min(max(revision, 1), g.latest)
}

func (g *storeGenerator) newRead(rng *rand.Rand, key string) Read {
	r := Read{Key: key, Local: g.localReads && rng.IntN(4) == 0}
	if g.prefixes && rng.IntN(2) == 0 {
		r.Key, r.Prefix = commonPrefix(g.keys), true
	}
	if g.pastReads && rng.IntN(4) == 0 {
		r.Revision = g.pastRevision(rng)
	}
	return r
}

// newCondition returns a condition that probably holds, unless it is one of the few that name another revision.
func (g *storeGenerator) newCondition(rng *rand.Rand, key string) checker.Condition {
	modified := g.modified[key]
	return checker.Condition{Key: key, Revision: pick(rng, modified, modified, modified, modified, 0, g.pastRevision(rng))}
}

func (g *storeGenerator) newTxn(c *Client) checker.Txn {
	const maxConditions, maxSteps = 2, 3
	rng := c.Rand()
	someKeys := func(least, most int) (keys []string) {
		for _, i := range rng.Perm(len(g.busy))[:min(least+rng.IntN(most-least+1), len(g.busy))] {
			keys = append(keys, g.busy[i])
		}
		return keys
	}
	puts := 0
	newStep := func(key string) checker.Step {
		step := checker.Step{Kind: linearizability.Get, Key: key}
		switch n := rng.IntN(5); {
		case n == 0 && g.deletes:
			step.Kind = linearizability.Delete
		case n <= 2:
			puts++
			step.Kind, step.Value = linearizability.Put, g.values.name(c, "-"+strconv.Itoa(puts))
		case n == 3 && g.pastReadsInTxn:
			step.At = g.pastRevision(rng)
		}
		return step
	}
	var t checker.Txn
	for _, key := range someKeys(0, maxConditions) {
		t.If = append(t.If, g.newCondition(rng, key))
	}
	for _, key := range someKeys(1, maxSteps) {
		t.Then = append(t.Then, newStep(key))
	}
	if len(t.If) > 0 {
		for _, key := range someKeys(0, maxSteps) {
			t.Else = append(t.Else, newStep(key))
		}
	}
	return t
}

func (g *storeGenerator) newStream(rng *rand.Rand) checker.Stream {
	const maxAhead = 256 // revisions
	s := checker.Stream{Key: pick(rng, g.keys...)}
	if g.prefixes && rng.IntN(3) > 0 {
		s.Key = ""
	}
	switch n := rng.IntN(8); {
	case n == 0:
	case n == 1:
		s.From = g.latest + 1
	case n <= 3 && g.futureWatches:
		s.From = g.latest + logUniform[int64](rng, 2, maxAhead)
	default:
		s.From = g.pastRevision(rng)
	}
	s.Now = s.From == 0
	return s
}
