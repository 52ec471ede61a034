package overview

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"tribune/impl/api"
	"tribune/impl/fsm/kv"
	"tribune/impl/fsm/session"
	"tribune/impl/fsm/since"
	"tribune/impl/store"
)

// Session is a session with the locks that it holds.
type Session struct {
	api.Session
	Since      time.Time // creation time; zero if unknown
	Locks      []Lock    // at most PageSize
	TotalLocks int
}

// Lock is a locked key.
type Lock struct {
	Key   []byte    // not a string, since JSON would replace invalid UTF-8
	Since time.Time // when the lock was acquired; zero if unknown
	Slot  Slot      `json:",omitempty"`
}

// Sessions lists sessions, the newest first. A filter applies to an api.Session.
func Sessions(tx *store.Txn, ws store.WatchSet, r Request, canRead Permissions) (uint64, Page[Session], error) {
	index, rows, err := session.Read(tx, ws, api.SessionRequest{ID: r.ID, Node: r.Node})
	if err != nil {
		return 0, Page[Session]{}, err
	}
	lockIndex, held, err := kv.Held(tx, ws)
	if err != nil {
		return 0, Page[Session]{}, err
	}
	for id, keys := range held {
		held[id] = slices.DeleteFunc(keys, func(key string) bool { return !canRead.Key(key) })
	}
	keysOf := func(s api.Session) []string { return held[strings.ToLower(s.ID)] }

	rows = slices.DeleteFunc(rows, func(s api.Session) bool { return !canRead.Session(s.Node) })
	rows, err = search(rows, r,
		func(s api.Session) []string { return append([]string{s.ID, s.Name, s.Node}, keysOf(s)...) },
		func(s api.Session) []api.Session { return []api.Session{s} })
	if err != nil {
		return 0, Page[Session]{}, err
	}
	slices.SortStableFunc(rows, func(a, b api.Session) int { return cmp.Compare(b.CreateIndex, a.CreateIndex) })

	sessionPage, lockPage := r, Request{}
	if r.ID != "" {
		sessionPage, lockPage = Request{}, r
	}
	page := Page[Session]{Items: []Session{}, Total: len(rows)}
	for _, s := range pageItems(rows, sessionPage) {
		item := Session{Session: s, Since: since.Session(tx, s.ID), TotalLocks: len(keysOf(s))}
		for _, key := range pageItems(keysOf(s), lockPage) {
			slot, err := slotOf(tx, ws, canRead, s.ID, key)
			if err != nil {
				return 0, Page[Session]{}, err
			}
			item.Locks = append(item.Locks, Lock{Key: []byte(key), Since: since.Lock(tx, key), Slot: slot})
		}
		page.Items = append(page.Items, item)
	}
	return max(index, lockIndex), page, nil
}
