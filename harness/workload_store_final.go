package harness

import (
	"slices"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

// finish demands each kind of operation that the run uses, on each key.
func (g *storeGenerator) finish(f *finalPhase) {
	for _, key := range g.keys { // before a write replaces what the faults have left
		g.demandReads(f, key)
	}
	if g.prefixes {
		f.demand(linearizability.Get, allKeys(g.keys), f.sending(g.reading(Read{Key: commonPrefix(g.keys), Prefix: true})))
	}
	for _, key := range g.keys {
		g.demandWrites(f, key)
	}
	if g.watches {
		for _, key := range g.keys {
			g.demandWatch(f, key, key)
		}
		if g.prefixes {
			g.demandWatch(f, "", g.keys[0])
		}
	}
	if slices.Contains(g.kinds, checker.Compact) { // last, since the watches need the history
		g.demandCompaction(f)
	}
}

func (g *storeGenerator) ping(f *finalPhase, node string) linearizability.Op {
	return f.perform(node, g.readRequest(Read{Key: g.keys[0]}))
}

func (g *storeGenerator) reading(r Read) func() request {
	return func() request { return g.readRequest(r) }
}

func (g *storeGenerator) putStep(c *Client, key string) []checker.Step {
	return []checker.Step{{Kind: linearizability.Put, Key: key, Value: g.values.name(c, "")}}
}

func (g *storeGenerator) putting(c *Client, key string) func() request {
	return func() request { return g.writeRequest(linearizability.Put, checker.Txn{Then: g.putStep(c, key)}) }
}

func (g *storeGenerator) deleting(key string) func() request {
	return func() request {
		return g.writeRequest(linearizability.Delete, checker.Txn{Then: []checker.Step{{Kind: linearizability.Delete, Key: key}}})
	}
}

// afterRead returns a probe that first reads a key, so that its request can name current revisions.
func (g *storeGenerator) afterRead(f *finalPhase, key string, newRequest func() request) probe {
	return func(node string) (linearizability.Op, bool) {
		f.perform(node, g.readRequest(Read{Key: key})) // if it fails, an earlier revision will do
		return f.sending(newRequest)(node)
	}
}

func (g *storeGenerator) demandReads(f *finalPhase, key string) {
	f.demand(linearizability.Get, key, f.sending(g.reading(Read{Key: key})))
	if g.localReads {
		f.demand(linearizability.Get, key+" (local)", f.sending(g.reading(Read{Key: key, Local: true})))
	}
	if g.pastReads {
		atLatest := func() request { return g.readRequest(Read{Key: key, Revision: g.latest}) }
		f.demand(linearizability.Get, key+" at the latest revision", g.afterRead(f, key, atLatest))
	}
}

func (g *storeGenerator) demandWrites(f *finalPhase, key string) {
	f.demand(linearizability.Put, key, f.sending(g.putting(f.client, key)))
	for _, kind := range []linearizability.Kind{linearizability.CAS, checker.Transact} {
		if !slices.Contains(g.kinds, kind) {
			continue
		}
		f.demand(kind, key, g.afterRead(f, key, func() request {
			current := checker.Condition{Key: key, Revision: g.modified[key]}
			return g.writeRequest(kind, checker.Txn{If: []checker.Condition{current}, Then: g.putStep(f.client, key)})
		}))
	}
	// This read also shows the checker whether a refusal of those writes had a cause.
	f.demand(linearizability.Get, key, f.sending(g.reading(Read{Key: key})))
	if g.deletes {
		f.demand(linearizability.Delete, key, f.sending(g.deleting(key)))
	}
}

// demandWatch reads the remaining history of a key, or of all keys if watched is empty. Then it demands events from
// the watches that begin after that history. It writes to the key written.
func (g *storeGenerator) demandWatch(f *finalPhase, watched, written string) {
	put := g.putting(f.client, written)
	read := finalRead{
		finalPhase: f, source: g, stream: checker.Stream{Key: watched, From: g.compacted + 1},
		latest: func() int64 { return g.latest }, mark: put, live: []func() request{put, put},
	}
	if g.deletes {
		read.live = append(read.live, g.deleting(written))
	}
	read.read()

	read.ahead = func() checker.Stream { return checker.Stream{Key: watched, Now: true} }
	read.read()

	if g.futureWatches {
		const afterNext = 2 // the nearest revision for which a watch must let a write pass
		read.ahead = func() checker.Stream { return checker.Stream{Key: watched, From: g.latest + afterNext} }
		read.read()
	}
}

func (g *storeGenerator) demandCompaction(f *finalPhase) {
	key := g.keys[0]
	compact := g.afterRead(f, key, func() request { return g.compactRequest(g.latest) })
	f.demand(checker.Compact, "at the latest revision", func(node string) (linearizability.Op, bool) {
		f.perform(node, g.putting(f.client, key)()) // a store may refuse to compact at one revision twice
		return compact(node)
	})
}
