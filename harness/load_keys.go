package harness

import (
	"context"
	"slices"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
	"tribune/sim/exercise"
)

// A keyCarrier carries the load of a key/value workload or a Store. Clients rewrite an ordinary key five times a second, which
// repairs whatever a node has lost. So the old data is keys that are written once.
type keyCarrier struct {
	load      *load
	canDelete bool
	// operation returns a client's get, put or delete of a key.
	operation func(c *Client, kind linearizability.Kind, key string) linearizability.Op
}

const (
	// firstKeys is the number of old keys that are written at the start, so that they are older than any fault.
	firstKeys = 6
	// maxComparedKeys limits the old keys that are added to the default of System.Agree.
	maxComparedKeys = 12
)

// keyOperation implements keyCarrier.operation for a key/value workload.
func keyOperation(c *Client, kind linearizability.Kind, key string) linearizability.Op {
	o := linearizability.Op{Kind: kind, Key: key}
	if kind == linearizability.Put {
		o.Value = values{}.name(c, "")
	}
	return o
}

// isOld reports whether a client has tried to write a key as old data.
func (l *load) isOld(key string) bool { return l.isOldKey[key] }

// furtherWrite writes the first key, and so hides no loss of another one.
func (k keyCarrier) furtherWrite(c *Client) (linearizability.Op, bool) {
	s := &k.load.run.system
	return k.operation(c, linearizability.Put, s.keyAt(s.Keys[0], c.At)), true
}

func (k keyCarrier) oldData(c *Client) (linearizability.Op, bool) {
	if key, isDue := k.nextKey(c); isDue {
		return k.operation(c, linearizability.Put, key), true
	}
	return k.revisit(c)
}

// nextKey returns the next old key, if it is time to write it.
func (k keyCarrier) nextKey(c *Client) (key string, isDue bool) {
	l, r := k.load, k.load.run
	due := l.due(r.c.Once, 0, r.c.Duration.Duration)
	if due == 0 || r.result.Written.Writes == 0 { // each key has one attempt, so wait until the program serves
		return "", false
	}
	// Faults leave time for few operations. If the old keys then caught up at once, none would be left for the ordinary keys,
	// whose races need them.
	const oneIn = 4
	isFirst := l.oldBegun < min(firstKeys, r.c.Once)
	if !isFirst && (l.oldBegun >= due || c.Rand().IntN(oneIn) != 0) {
		return "", false
	}
	key = r.system.keyAt(l.oldNames[l.oldBegun], c.At)
	l.oldBegun++
	l.isOldKey[key] = true
	return key, true
}

// revisit now and then reads an old key, since a node may lack it only for a while. It deletes a few, since deleted keys tend
// to come back.
func (k keyCarrier) revisit(c *Client) (linearizability.Op, bool) {
	const deleteOneIn = 10
	l, r, rng := k.load, k.load.run, c.Rand()
	oneIn := 8
	if r.c.Writes > 0 { // those keep an ordinary key busy
		oneIn = 3
	}
	if len(l.oldPuts) == 0 || r.draining || rng.IntN(oneIn) != 0 {
		return linearizability.Op{}, false
	}
	// The oldest keys are preferred, so that reads meet the few that were deleted.
	put := l.oldPuts[logUniform(rng, 1, len(l.oldPuts)+1)-1]
	if r.system.Consistency == Independent && put.ServedBy != c.At {
		return linearizability.Op{}, false
	}
	kind := linearizability.Get
	if k.canDelete && r.system.loads.newNames && rng.IntN(deleteOneIn) == 0 { // the user's own keys are too few to spare
		kind = linearizability.Delete
	}
	return k.operation(c, kind, put.Key), true
}

// keys returns the keyCarrier of a workload that embeds one.
func (k keyCarrier) keys() keyCarrier { return k }

// readOldKeys has the first client read each old key, after the clients are done. For nodes that only converge, System.Agree does that.
func (r *run) readOldKeys() {
	workload, hasKeys := r.load.carrier.(interface{ keys() keyCarrier })
	if !hasKeys || len(r.load.oldPuts) == 0 || r.result.Broken != "" || r.system.Consistency.converges() {
		return
	}
	k := workload.keys()
	client := r.startClient(1, func(ctx context.Context, c *Client) {
		isSilent := map[string]bool{} // by the node that alone has a key, or "" if all have it
		for _, put := range r.load.oldPuts {
			owner := ""
			if r.system.Consistency == Independent {
				owner = put.ServedBy
			}
			if !isSilent[owner] {
				isSilent[owner] = !k.readBack(ctx, c, put)
			}
		}
	})
	reads := 2 * k.maxAttempts() * len(r.load.oldPuts)
	r.await(time.Duration(reads)*r.system.operationTimeLimit(), client)
}

// maxAttempts returns how often readBack asks for a key.
func (k keyCarrier) maxAttempts() int { return 2 * finalOperations * len(k.load.run.system.serving()) }

// readBack reads the key of a put, and reports whether it got an answer. Data that cannot be read is lost too, so it is a problem
// if nodes keep failing for that key while they serve an ordinary one. Other checks report a node that serves neither.
func (k keyCarrier) readBack(ctx context.Context, c *Client, put linearizability.Op) bool {
	r := k.load.run
	s := &r.system
	pause := s.Every / 10
	read := func(node, key string) linearizability.Op {
		time.Sleep(pause)
		c.At = node
		c.Operations++
		return r.perform(ctx, c, k.operation(c, linearizability.Get, key))
	}
	var o linearizability.Op
	conclusive := 0                              // failures at a node that serves
	first := max(slices.Index(c.Nodes, c.At), 0) // Do may have followed a redirect to another node
	for attempt := range k.maxAttempts() {
		node := c.Nodes[(first+attempt)%len(c.Nodes)]
		if s.Consistency == Independent {
			node = put.ServedBy
		}
		failed := read(node, put.Key)
		if succeeded(failed) {
			return true
		}
		pause = s.Every // the program may limit the rate of requests
		if succeeded(read(node, s.keyAt(s.Keys[0], node))) {
			o = failed
			conclusive++
		}
	}
	if conclusive >= finalOperations {
		r.addGap(exercise.Failure, KindUnreadable+": %s was acknowledged at %.3f s, but after the faults each get of that key fails, "+
			"last on %s with: %s", checker.DescribeRequest(put), put.Return.Seconds(), o.ServedBy, o.Error)
	}
	return false
}
