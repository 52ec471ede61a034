package spec

import "maps"

// Sizes are the numbers of clients in the groups other than the readers and writers of keys. The workloads of a run
// define the groups, each with a key such as prefix_watchers. A group without clients has no entry.
type Sizes map[string]int

// With returns a copy of s with n clients in group.
func (s Sizes) With(group string, n int) Sizes { return with(s, group, n, n == 0) }

// Bounds are the bounds from which these numbers are chosen: the minimum and the maximum. A group without bounds has no
// entry.
type Bounds map[string][]int

// With returns a copy of b with the given limits for group.
func (b Bounds) With(group string, limits []int) Bounds {
	return with(b, group, limits, len(limits) == 0)
}

// with changes a copy, since scenarios share their maps. An empty map is nil, so that equal scenarios have equal maps.
func with[M ~map[string]V, V any](m M, group string, v V, remove bool) M {
	if m = maps.Clone(m); m == nil {
		m = M{}
	}
	if m[group] = v; remove {
		delete(m, group)
	}
	if len(m) == 0 {
		return nil
	}
	return m
}

// The groups that checks, faults and other clients depend on.
const (
	Contenders  = "contenders" // for a lock
	Fuzzers     = "fuzzers"    // of the whole API
	BankClients = "tellers"    // use transactions
	Restorers   = "restorers"  // of snapshots; they exclude all other groups but fuzzers
	Renamers    = "renamers"   // of nodes in the catalog
	Viewers     = "viewers"    // of the web UI
)

// FileKey returns the documented key of a group in scenario files. For two groups it differs from the
// key in Sizes and Bounds, which programs and saved reports use, and which files may also use.
func FileKey(group string) string {
	switch group {
	case BankClients:
		return "bank_clients"
	case "heralds":
		return "event_senders"
	}
	return group
}
