// Package store is the in-memory MVCC store for a server's replicated state: tables with schemas of
// hashicorp/go-memdb, read through immutable snapshots, written by one transaction at a time, watched through sets of
// channels. The store is independent of the domain packages (kv, catalog, session, ...), which define their
// tables and operate on them through a [Txn].
//
// The store has one table of its own, "index". It holds the index of the last change under a
// name, which stands for a table, part of a table, or several tables. Blocking queries wait on these indexes.
//
// Below it are radix, the persistent tree of each index, and feature, the additions to the log that older servers
// cannot apply.
//
// Of impl, this part may import only pki, api and base.
package store
