package workload

import (
	"context"
	"fmt"
	"slices"

	"tribune/scenarios/workload/internal/base"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/internal/invariant"
	"tribune/sim"
	"tribune/sim/trace"
)

var listersGroup = Group{
	Key: "listers", Nodes: "l", Most: 2,
	Does: "write and delete keys of their own, and list them",
}

// maxKnownKeys is the largest number of keys that a lister knows to exist.
const maxKnownKeys = 10

// listers is the workload of clients that write and delete keys below a prefix of their own, and list them.
type listers struct {
	*base.Env
	base.NoResults
	nodes []*sim.Node
}

func newListers(s *base.Env) Workload {
	return &listers{Env: s, nodes: s.AddGroup(listersGroup)}
}

// Start implements Workload.
func (l *listers) Start() []*sim.Node {
	return l.StartClients(l.nodes, 0, func(ctx context.Context, c *base.Client) {
		c.Repeat(ctx, base.RetryDelay, newLister(c).iterate)
	})
}

// lister knows which of its keys exist, since no other client changes them. After an unknown outcome of a write it
// never uses that key again, and a list may or may not contain it.
type lister struct {
	*base.Client
	prefix  string
	last    int               // number of the last key
	keys    []string          // keys known to exist, oldest first
	values  map[string]string // their values
	deleted map[string]bool
}

func newLister(c *base.Client) *lister {
	return &lister{Client: c, prefix: "own/" + c.Name + "/", values: map[string]string{}, deleted: map[string]bool{}}
}

// iterate lists the keys half of the time. Otherwise it writes a new key or, if it has maxKnownKeys keys, deletes the
// oldest.
func (l *lister) iterate(ctx context.Context) {
	switch {
	case l.Rand.IntN(2) == 0:
		l.list(ctx)
	case len(l.keys) == maxKnownKeys:
		l.remove(ctx)
	default:
		l.write(ctx)
	}
}

func (l *lister) write(ctx context.Context) {
	l.last++
	key, value := fmt.Sprint(l.prefix, l.last), l.NewValue()
	_, err := l.API().KV().Put(&api.KVPair{Key: key, Value: []byte(value)},
		(&api.WriteOptions{}).WithContext(ctx))
	if l.record(err, "write "+key) {
		l.keys = append(l.keys, key)
		l.values[key] = value
	}
}

func (l *lister) remove(ctx context.Context) {
	key := l.keys[0]
	l.keys = l.keys[1:]
	delete(l.values, key)
	_, err := l.API().KV().Delete(key, (&api.WriteOptions{}).WithContext(ctx))
	l.deleted[key] = l.record(err, "delete "+key)
}

func (l *lister) list(ctx context.Context) {
	q := (&api.QueryOptions{RequireConsistent: true}).WithContext(ctx)
	pairs, _, err := l.API().KV().List(l.prefix, q)
	if l.record(err, fmt.Sprintf("list %s: %d keys", l.prefix, len(pairs))) {
		l.checkList(pairs)
	}
}

// record records a request, and reports whether it succeeded. After an error the client switches to a random agent,
// unless workload.stick is set.
func (l *lister) record(err error, what string) bool {
	l.World.Recordf(trace.Op, l.Name, l.Endpoints[l.Current], "%s, %v", what, err)
	if err != nil && !l.Plan.Scenario.Workload.Stick {
		l.Switch()
	}
	return err == nil
}

// checkList checks that a list has all keys known to exist, with their values, and no deleted one.
func (l *lister) checkList(pairs api.KVPairs) {
	for _, key := range l.keys {
		i := slices.IndexFunc(pairs, func(p *api.KVPair) bool { return p.Key == key })
		switch {
		case i < 0:
			invariant.ReadYourWrites.Violate(l.World, "%s wrote %s, but a list of %s lacks it", l.Name, key, l.prefix)
		case string(pairs[i].Value) != l.values[key]:
			invariant.ReadYourWrites.Violate(l.World,
				"%s wrote %s=%s, but a list has %s", l.Name, key, l.values[key], pairs[i].Value)
		}
	}
	for _, p := range pairs {
		if l.deleted[p.Key] {
			invariant.ReadYourWrites.Violate(l.World, "%s deleted %s, but a list of %s has it", l.Name, p.Key, l.prefix)
		}
	}
}
