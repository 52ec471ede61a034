package spec

import "maps"

// Sizes maps the key of a client group, such as prefix_watchers, to its number of clients. Package workload defines
// the groups; the KV clients belong to none. A group without clients has no entry.
type Sizes map[string]int

// With returns a copy of s with n clients in group.
func (s Sizes) With(group string, n int) Sizes { return with(s, group, n, n == 0) }

// Bounds maps the key of a client group to its minimum and maximum size. A group without bounds has no entry.
type Bounds map[string][]int

// With returns a copy of b with the given limits for group.
func (b Bounds) With(group string, limits []int) Bounds {
	return with(b, group, limits, len(limits) == 0)
}

// with sets or removes an entry in a copy of m, since scenarios share their maps. It returns nil instead of an empty
// map, so that equal scenarios are deeply equal.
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

// The keys of some client groups. Package workload lists all groups.
const (
	Contenders   = "contenders" // compete for a lock
	Fuzzers      = "fuzzers"    // send random requests; a reference model checks the responses
	BankClients  = "tellers"    // transfer money with transactions
	Restorers    = "restorers"  // restore snapshots; they exclude all other groups but fuzzers
	Renamers     = "renamers"   // rename nodes in the catalog
	EventSenders = "heralds"    // fire user events
	Viewers      = "viewers"    // watch the web UI

	Watchers       = "watchers"        // each watch one key
	PrefixWatchers = "prefix_watchers" // watch all keys with a prefix
)

// FileKey returns the documented key of a group in scenario files. Two groups have been renamed: Sizes and
// Bounds still use their old keys, and files may use either.
func FileKey(group string) string {
	switch group {
	case BankClients:
		return "bank_clients"
	case EventSenders:
		return "event_senders"
	}
	return group
}
