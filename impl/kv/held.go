package kv

import (
	"fmt"
	"strings"

	"tribune/impl/store"
)

// Held returns the index for a blocking query, and the sorted keys that each session has locked, by session
// ID in lower case. Only changes of locked keys wake ws.
func Held(tx *store.Txn, ws store.WatchSet) (uint64, map[string][]string, error) {
	rows, err := tx.Get(entries, "session_prefix", "")
	if err != nil {
		return 0, nil, fmt.Errorf("kv: list locks: %w", err)
	}
	ws.Add(rows.WatchCh())
	held := map[string][]string{}
	for row := rows.Next(); row != nil; row = rows.Next() {
		e := row.(*entry)
		id := strings.ToLower(e.Session)
		held[id] = append(held[id], e.Key)
	}
	index, err := tx.Index(entries)
	return index, held, err
}
