package server

import (
	"context"

	"tribune/impl/acl"
	"tribune/impl/fsm/authz"
	"tribune/impl/fsm/overview"
	"tribune/impl/store"
)

// summarize returns the handler for one of the lists of package overview.
func summarize[Item any](
	s *Server,
	list func(*store.Txn, store.WatchSet, overview.Request, overview.Permissions) (uint64, overview.Page[Item], error),
) func(context.Context, *call, overview.Request) (overview.Page[Item], error) {
	return func(ctx context.Context, c *call, r overview.Request) (page overview.Page[Item], err error) {
		err = s.run(ctx, c, &page.QueryMeta, func(tx *store.Txn, ws store.WatchSet) (index uint64, _ bool, err error) {
			s.listSlots <- struct{}{} // limit concurrency: one change can wake many UI queries, which could starve raft
			defer func() { <-s.listSlots }()
			hidden := false
			readable := func(resource acl.Resource) func(string) bool {
				need := acl.Read
				if resource == acl.Key {
					need = s.keyNameAccess() // the locks of a session are a list of keys
				}
				return func(name string) bool {
					ok := c.Permissions.Allows(resource, need, name)
					hidden = hidden || !ok
					return ok
				}
			}
			index, page, err = list(tx, ws, r, overview.Permissions{
				Node: readable(acl.Node), Service: readable(acl.Service), Key: readable(acl.Key), Session: readable(acl.Session),
			})
			if hidden {
				authz.MarkFiltered(c.Permissions, &page.QueryMeta)
			}
			return index, true, err // even an empty page has counts
		})
		return page, err
	}
}
