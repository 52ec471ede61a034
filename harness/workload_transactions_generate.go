package harness

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
	"tribune/linearizability/isolation"
)

// txnFeatures is what a generator needs to know of its Transactions.
type txnFeatures struct {
	canDelete, canScan bool
	order              Order
	maxValueSize       int
}

// A txnGenerator generates transactions. The keys form small groups, and the clients move on to a new group after a while. So
// keys are often created, a missing key has few possible causes, and the old groups are data that is seldom repaired.
type txnGenerator struct {
	run    *run
	order  Order
	values values
	mix    txnMix

	generated, commits int
	sessions           int
	puts               int // makes values unique
	bulkWrites         int
	hasLongReader      bool // one is open now

	nextCommit *commitNotice
	commitTook time.Duration // the last one that succeeded
}

// A commitNotice tells the clients that wait for it that another one has sent a commit.
type commitNotice struct {
	sent  chan struct{} // closed then
	steps []isolation.Step
}

func newCommitNotice() *commitNotice { return &commitNotice{sent: make(chan struct{})} }

// A txnMix is what a run emphasizes.
type txnMix struct {
	keys, life int // the keys of a group, and the transactions that use it
	maxLength  int // of a transaction, in reads and writes

	// Percentages of the transactions. Wide ones write each key of their group, so that a crash can tear them.
	readOnly, blind, wide, rollbacks, longReaders, chasers int
	// Percentages of the reads, and of the writes.
	scans, deletes int

	rewrites bool // a transaction may write a key twice
	// think is the longest time that a transaction spends between its steps. Without it, a few clients that pause for
	// System.Every would seldom overlap.
	think time.Duration
}

// A txnPlan is a transaction that has yet to be executed. Its puts and deletes have the names of values.
type txnPlan struct {
	steps      []isolation.Step
	isReadOnly bool
	rollsBack  bool
	isLong     bool // it stays open while others commit
	isHurried  bool // it does not think between its steps
}

func newTxnGenerator(r *run, rng *rand.Rand, f txnFeatures) *txnGenerator {
	think := min(2*r.system.Every, r.system.Timeout/10)
	mix := txnMix{
		keys:        pick(rng, 2, 3, 3, 6),
		life:        pick(rng, 6, 12, 40, 200),
		maxLength:   pick(rng, 2, 3, 5),
		readOnly:    pick(rng, 15, 30, 60),
		blind:       pick(rng, 0, 0, 10, 30),
		wide:        pick(rng, 0, 10, 30, 80),
		rollbacks:   pick(rng, 0, 3, 10),
		longReaders: pick(rng, 0, 2),
		chasers:     pick(rng, 0, 15, 15),
		scans:       pick(rng, 0, 20, 60),
		deletes:     pick(rng, 0, 10, 30),
		rewrites:    pick(rng, false, true),
		think:       pick(rng, 0, think, think, think),
	}
	if !f.canScan {
		mix.scans = 0
	}
	if !f.canDelete {
		mix.deletes = 0
	}
	return &txnGenerator{run: r, order: f.order, values: newValues(rng, f.maxValueSize), mix: mix, nextCommit: newCommitNotice()}
}

// The names of groups and keys have a fixed length, so that they are sorted alike under any collation.
const (
	groupNameLength = len("k00000")
	lastGroup       = 99_990 // it is never left
	bulkKeys        = 64     // those of Case.Writes
)

func groupName(group int) string     { return fmt.Sprintf("k%05d", group) }
func groupKey(group, key int) string { return groupName(group) + string(rune('a'+key)) }
func bulkKey(number int) string      { return fmt.Sprintf("b%05d", number%bulkKeys) }

func getStep(key string) isolation.Step { return isolation.Step{Action: isolation.Get, Key: key} }

func scanStep(group int) isolation.Step {
	return isolation.Step{Action: isolation.Scan, Key: groupName(group), To: groupName(group + 1)}
}

func (g *txnGenerator) putStep(c *Client, key string) isolation.Step {
	g.puts++
	return isolation.Step{Action: isolation.Put, Key: key, Value: g.values.name(c, "v"+strconv.Itoa(g.puts))}
}

// deleteStep returns a deletion with a value, which is put if the key turns out to be missing.
func (g *txnGenerator) deleteStep(c *Client, key string) isolation.Step {
	s := g.putStep(c, key)
	s.Action = isolation.Delete
	return s
}

// readGroup returns the steps that read all keys of a group.
func (g *txnGenerator) readGroup(group int, byScan bool) (steps []isolation.Step) {
	if byScan {
		return []isolation.Step{scanStep(group)}
	}
	for key := range g.mix.keys {
		steps = append(steps, getStep(groupKey(group, key)))
	}
	return steps
}

// group returns the group that the clients use now.
func (g *txnGenerator) group() int { return min(g.generated/g.mix.life, lastGroup) }

// chance draws whether something with a percentage happens.
func (c *Client) chance(percent int) bool { return c.Rand().IntN(100) < percent }

func (g *txnGenerator) next(s *session) request {
	g.generated++
	return g.request(s.client, g.plan(s.client))
}

func (g *txnGenerator) plan(c *Client) txnPlan {
	// Percentages. A node may lack old data only for a while. And a deletion must also hide a value that has moved to an old file.
	const oldReads, oldDeletions = 5, 5
	group := g.group()
	switch {
	case c.readsAfterFailure():
		recent := max(0, group-c.Rand().IntN(2))
		return txnPlan{steps: g.readGroup(recent, false), isReadOnly: true}
	case group > 0 && c.chance(oldReads):
		old := group - logUniform(c.Rand(), 1, group+1)
		return txnPlan{steps: g.readGroup(old, c.chance(g.mix.scans)), isReadOnly: true}
	case group > 0 && g.mix.deletes > 0 && c.chance(oldDeletions):
		key := groupKey(c.Rand().IntN(group), c.Rand().IntN(g.mix.keys))
		return txnPlan{steps: []isolation.Step{getStep(key), g.deleteStep(c, key)}}
	case !g.hasLongReader && g.run.load.inFaultPhase() && c.chance(g.mix.longReaders):
		return txnPlan{steps: g.longRead(c), isReadOnly: true, isLong: true}
	case g.run.load.inFaultPhase() && !g.isDense() && c.chance(g.mix.chasers):
		return txnPlan{steps: g.chaseCommit(c), isReadOnly: true, isHurried: true}
	case c.chance(g.mix.readOnly):
		return txnPlan{steps: g.reads(c, 2+c.Rand().IntN(g.mix.maxLength)), isReadOnly: true}
	}

	var p txnPlan
	switch isBlind := c.chance(g.mix.blind); {
	case c.chance(g.mix.wide):
		p.steps = g.wideWrite(c, isBlind)
	case isBlind:
		p.steps = g.blindWrites(c)
	default:
		p.steps = g.readsAndWrites(c)
	}
	p.rollsBack = !g.run.draining && c.chance(g.mix.rollbacks)
	return p
}

func (g *txnGenerator) randomKey(c *Client) string {
	return groupKey(g.group(), c.Rand().IntN(g.mix.keys))
}

// read returns a step that reads a key of the current group, perhaps with the others.
func (g *txnGenerator) read(c *Client, key string) isolation.Step {
	if c.chance(g.mix.scans) {
		return scanStep(g.group())
	}
	return getStep(key)
}

func (g *txnGenerator) reads(c *Client, count int) (steps []isolation.Step) {
	for range count {
		steps = append(steps, g.read(c, g.randomKey(c)))
	}
	return steps
}

// maxLongRead is the most steps of a long reader.
const maxLongRead = 20

// longRead returns the steps of a long reader. The others will replace the versions that it needs, and then create the next group.
func (g *txnGenerator) longRead(c *Client) []isolation.Step {
	const ofNextGroup = 20 // percent
	steps := g.reads(c, 4+c.Rand().IntN(maxLongRead-3))
	for i := 1; i < len(steps); i++ {
		if c.chance(ofNextGroup) {
			steps[i] = getStep(groupKey(g.group()+1, c.Rand().IntN(g.mix.keys)))
		}
	}
	return steps
}

// isDense reports whether the clients work in a row now, for a burst or for further writes. They then overlap anyway, and must
// not wait.
func (g *txnGenerator) isDense() bool { return g.run.load.isInBursts() || g.run.load.isWriting() }

// chaseCommit waits until another client's commit is under way, and returns reads of its keys. A commit may become visible in
// parts, or before it is durable, and few other readers would meet that moment.
func (g *txnGenerator) chaseCommit(c *Client) (steps []isolation.Step) {
	commit := g.nextCommit
	select {
	case <-commit.sent:
	case <-time.After(g.run.system.Every):
		return g.reads(c, 2)
	}
	time.Sleep(scale(c.Rand().Float64(), g.commitTook))
	for _, i := range c.Rand().Perm(len(commit.steps)) {
		if s := commit.steps[i]; s.Action == isolation.Put || s.Action == isolation.Delete {
			steps = append(steps, getStep(s.Key))
		}
	}
	return steps
}

func (g *txnGenerator) wideWrite(c *Client, isBlind bool) (steps []isolation.Step) {
	if !isBlind {
		steps = g.readGroup(g.group(), c.chance(g.mix.scans))
	}
	for _, key := range c.Rand().Perm(g.mix.keys) {
		steps = append(steps, g.putStep(c, groupKey(g.group(), key)))
	}
	return steps
}

func (g *txnGenerator) blindWrites(c *Client) (steps []isolation.Step) {
	for range 2 + c.Rand().IntN(g.mix.maxLength) {
		if key := g.randomKey(c); g.mayWrite(steps, key) {
			steps = append(steps, g.putStep(c, key))
		}
	}
	return steps
}

// readsAndWrites returns steps with one write at least. Each key is read before it is written, which shows the check what the
// write has replaced.
func (g *txnGenerator) readsAndWrites(c *Client) (steps []isolation.Step) {
	const writes = 40 // percent
	length := 1 + c.Rand().IntN(g.mix.maxLength)
	certainWrite := c.Rand().IntN(length)
	for i := range length {
		key := g.randomKey(c)
		isWrite := (i == certainWrite || c.chance(writes)) && g.mayWrite(steps, key)
		isKnown := slices.ContainsFunc(steps, func(s isolation.Step) bool { return s.Key == key || s.Action == isolation.Scan })
		if !isWrite || !isKnown {
			steps = append(steps, g.read(c, key))
		}
		switch {
		case !isWrite:
		case c.chance(g.mix.deletes):
			steps = append(steps, g.deleteStep(c, key))
		default:
			steps = append(steps, g.putStep(c, key))
		}
	}
	return steps
}

// mayWrite reports whether a transaction that begins with some steps may write a key.
func (g *txnGenerator) mayWrite(steps []isolation.Step, key string) bool {
	return g.mix.rewrites || !slices.ContainsFunc(steps, func(s isolation.Step) bool { return s.Key == key && s.Value != "" })
}

func (g *txnGenerator) furtherWrite(c *Client) (linearizability.Op, bool) {
	put := g.putStep(c, bulkKey(g.bulkWrites))
	g.bulkWrites++
	return c.session.prepare(g.request(c, txnPlan{steps: []isolation.Step{put}})), true
}

// oldData has nothing to do: the old groups are such data, and the final phase reads them all.
func (g *txnGenerator) oldData(*Client) (linearizability.Op, bool) {
	return linearizability.Op{}, false
}

// finish reads all keys, each at one of the nodes in turn, and then demands a write.
func (g *txnGenerator) finish(f *finalPhase) {
	const stepsPerTxn = 8
	settled := f.now()
	if g.order != RealTime {
		time.Sleep(g.run.system.Settle + g.run.c.catchUpTime())
	}
	var all []isolation.Step
	for number := range min(g.bulkWrites, bulkKeys) {
		all = append(all, getStep(bulkKey(number)))
	}
	for group := range g.group() + 1 {
		byScan := g.mix.scans > 0 && group%2 == 1
		all = append(all, g.readGroup(group, byScan)...)
	}
	for steps := range slices.Chunk(all, stepsPerTxn) {
		_, answered := f.demand(checker.ReadOnlyTxn, "of "+steps[0].Key, f.sending(func() request {
			r := g.request(f.client, txnPlan{steps: steps, isReadOnly: true, isHurried: true})
			r.detail.Settled = settled
			return r
		}))
		if !answered {
			break
		}
		f.first = (f.first + 1) % len(f.client.Nodes)
	}

	key := groupKey(g.group(), 0)
	f.demand(checker.Transact, "on "+key, f.sending(func() request {
		return g.request(f.client, txnPlan{steps: []isolation.Step{getStep(key), g.putStep(f.client, key)}, isHurried: true})
	}))
}

func (g *txnGenerator) ping(f *finalPhase, node string) linearizability.Op {
	return f.perform(node, g.request(f.client, txnPlan{steps: g.readGroup(0, false), isReadOnly: true, isHurried: true}))
}
