package delta

import (
	"cmp"
	"context"
	"errors"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/memory"
	"tribune/impl/base/metrics"
	"tribune/impl/base/sizes"
	"tribune/impl/request"
)

// A Receiver keeps the lists that a client agent has received. It is safe for concurrent use.
type Receiver struct {
	datacenter string
	lists      store
	received   metrics.Counter
}

// NewReceiver returns a Receiver that keeps up to limit bytes of lists, for an agent of a datacenter. A limit of zero
// selects the default.
func NewReceiver(datacenter string, limit int, registry *metrics.Registry) *Receiver {
	return &Receiver{
		datacenter: datacenter, lists: store{limit: cmp.Or(limit, sizes.Default().DeltaCache)},
		received: registry.Counter("client.rpc.deltas",
			"responses to this client agent that had only the differences from a list that it held", nil),
	}
}

// Do fills in c.Response by calling send. If c is a blocking query for a list of the catalog, Do lets the server respond
// with differences, and turns them into the whole list. The caller must not change what the items refer to.
func (r *Receiver) Do(ctx context.Context, c *request.Call, send func() error) error {
	// wan.Translator changes the results from other datacenters in place.
	remote := !c.IsLocal(r.datacenter)
	if _, ok := c.Request.(*api.CatalogRequest); !ok || remote || !c.Blocks() {
		return send()
	}
	switch resp := c.Response.(type) {
	case *api.List[api.Node]:
		return receive(ctx, r, c, resp, send)
	case *api.List[api.CatalogService]:
		return receive(ctx, r, c, resp, send)
	case *api.List[api.HealthCheck]:
		return receive(ctx, r, c, resp, send)
	case *api.List[api.CheckServiceNode]:
		return receive(ctx, r, c, resp, send)
	}
	return send()
}

var errNoBase = errors.New("this agent does not hold their base")

func receive[T Item](ctx context.Context, r *Receiver, c *request.Call, resp *api.List[T], send func() error) error {
	req := c.Request.(*api.CatalogRequest)
	query := keyOf(c.Name, req.Token, req)
	req.AcceptDelta = true
	req.DeltaBase = latestName[T](r, query)
	defer func() { req.AcceptDelta, req.DeltaBase = false, "" }()
	if err := send(); err != nil {
		return err
	}
	err := expand(ctx, r, query, resp)
	if !errors.Is(err, errNoBase) {
		return err
	}

	// A waiting query does not hold on to its base, since the limit would then bound nothing. The wait is over, so
	// read the whole list at once. It is no older than the first response, whose Held therefore still applies.
	index, held := req.MinQueryIndex, resp.Held
	req.MinQueryIndex, req.DeltaBase = 0, ""
	err = send()
	req.MinQueryIndex, resp.Held = index, held
	if err != nil {
		return err
	}
	return expand(ctx, r, query, resp)
}

// latestName returns the name of the latest result of a query, or "" if the agent does not hold one.
func latestName[T Item](r *Receiver, query queryKey) string {
	r.lists.mu.Lock()
	defer r.lists.mu.Unlock()
	if l := latest[T](&r.lists, query); l != nil {
		return l.name
	}
	return ""
}

// expand replaces the differences in resp, if it has any, with the whole list, and keeps that as the result of a query.
func expand[T Item](ctx context.Context, r *Receiver, query queryKey, resp *api.List[T]) error {
	d := resp.Delta
	if d == nil {
		return nil
	}
	l, err := assemble(r, d, resp.Items)
	if err != nil {
		*resp = api.List[T]{QueryMeta: resp.QueryMeta}
		return fault.New(fault.Internal, "apply the differences of a list that a server sent: %w", err)
	}
	r.lists.mu.Lock()
	supersede(&r.lists, query, l)
	keep(&r.lists, query, l)
	r.lists.mu.Unlock()
	if d.Base != "" {
		r.received.Inc()
	}
	resp.Delta = nil
	resp.Items = make([]T, len(l.entries))
	resp.JSON = make([]*api.CachedJSON, len(l.entries))
	for i, e := range l.entries {
		resp.Items[i] = *e.item
		resp.JSON[i] = e.json
	}
	return memory.ChargeSize(ctx, l.size/2) // without the room for the JSON
}

// assemble returns the list that d describes.
func assemble[T Item](r *Receiver, d *api.ListDelta, added []T) (*list[T], error) {
	r.lists.mu.Lock()
	known, base := named[T](&r.lists, d.Name), named[T](&r.lists, d.Base)
	r.lists.mu.Unlock()
	switch {
	case d.Name == "":
		return nil, errors.New("the list has no name")
	case known != nil: // from a query with another token, or from before a timeout
		return known, nil
	case d.Base == "":
		base = &list[T]{}
	case base == nil:
		return nil, errNoBase
	}
	fresh := make([]*entry[T], len(added))
	for i := range added {
		e := entryOfCopy(&added[i])
		e.json = api.NewCachedJSON(e.size) // JSON is smaller than the item, unless it is full of escapes
		e.size *= 2
		fresh[i] = e
	}
	entries, err := apply(base.entries, d.Edits, fresh)
	if err != nil {
		return nil, err
	}
	return newList(d.Name, entries, fresh), nil
}
