package server

import (
	"context"

	"tribune/impl/api"
	"tribune/impl/request/delta"
)

// A listHandler handles a read of a list of the catalog.
type listHandler[Item any] = func(context.Context, *call, api.CatalogRequest) (api.List[Item], error)

// withDeltas returns a handler that sends only the differences of a list to an agent that accepts them.
func withDeltas[Item delta.Item](s *Server, whole listHandler[Item]) listHandler[Item] {
	return func(ctx context.Context, c *call, r api.CatalogRequest) (api.List[Item], error) {
		resp, err := whole(ctx, c, r)
		if err != nil {
			return api.List[Item]{}, err
		}
		return delta.Send(s.sentLists, c.Name, &r, resp), nil
	}
}

// rowsWithDeltas is like withDeltas, for a handler that does not copy the rows of the store.
func rowsWithDeltas[Item delta.Item](s *Server, whole listHandler[*Item]) listHandler[Item] {
	return func(ctx context.Context, c *call, r api.CatalogRequest) (api.List[Item], error) {
		resp, err := whole(ctx, c, r)
		if err != nil {
			return api.List[Item]{}, err
		}
		return delta.SendRows(s.sentLists, c.Name, &r, resp), nil
	}
}
