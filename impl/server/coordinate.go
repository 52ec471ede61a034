package server

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"

	"tribune/impl/api"
	"tribune/impl/api/names"
	"tribune/impl/base/fault"
	"tribune/impl/fsm"
	"tribune/impl/fsm/authz"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/coordinate"
	"tribune/impl/request"
	"tribune/impl/store"
)

// A server collects coordinates and commits them in batches every coordinatePeriod, since updates are
// frequent and not urgent. The values are Consul's defaults.
const (
	coordinatePeriod     = 5 * time.Second
	coordinateBatchSize  = 128 // maximum number of coordinates in a command
	maxCoordinateBatches = 5   // commands in a period; further coordinates are dropped
)

// coordinateQueue holds the received coordinates that are not committed yet.
type coordinateQueue struct {
	mu      sync.Mutex
	latest  map[coordinateKey]api.NodeCoordinate
	dropped int // number of coordinates dropped because the queue was full
}

type coordinateKey struct{ node, segment string }

// add queues a coordinate, replacing the one of the same node and segment. If there is none to replace and the
// queue is full, it drops c.
func (q *coordinateQueue) add(c api.NodeCoordinate) {
	q.mu.Lock()
	defer q.mu.Unlock()
	key := coordinateKey{names.Fold(c.Node), c.Segment}
	if _, known := q.latest[key]; !known && len(q.latest) == coordinateBatchSize*maxCoordinateBatches {
		q.dropped++
		return
	}
	if q.latest == nil {
		q.latest = map[coordinateKey]api.NodeCoordinate{}
	}
	q.latest[key] = c
}

// take empties the queue. It returns the coordinates in batches, sorted by node, and the number dropped.
func (q *coordinateQueue) take() (batches [][]api.NodeCoordinate, dropped int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	var all []api.NodeCoordinate
	for _, c := range q.latest {
		all = append(all, c)
	}
	slices.SortFunc(all, func(a, b api.NodeCoordinate) int {
		return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Segment, b.Segment))
	})
	dropped = q.dropped
	q.latest = nil
	q.dropped = 0
	return slices.Collect(slices.Chunk(all, coordinateBatchSize)), dropped
}

// commitCoordinates commits the received coordinates periodically.
func (s *Server) commitCoordinates() {
	tick := time.NewTicker(coordinatePeriod)
	defer tick.Stop()
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-tick.C:
		}
		batches, dropped := s.coordinates.take()
		if dropped > 0 {
			s.log.Warn("dropped coordinates: too many at once", "dropped", dropped)
		}
		ctx, cancel := context.WithTimeout(s.ctx, coordinatePeriod)
		for _, b := range batches {
			_, err := request.CoordinateBatch().Do(ctx, s, api.CoordinateBatch{Updates: b})
			if err != nil && s.ctx.Err() == nil {
				s.log.Warn("could not store coordinates; the agents will send them again", "coordinates", len(b),
					"error", err)
			}
		}
		cancel()
	}
}

func (s *Server) coordinateBatch(ctx context.Context, _ *call, b api.CoordinateBatch) (api.WriteResponse, error) {
	index, _, err := s.commit(ctx, fsm.CoordinateType, b)
	return api.WriteResponse{Index: index}, err
}

// coordinateUpdate accepts the coordinate of a node. The index of the response is zero, since the
// coordinate is committed later. An invalid request returns fault.Internal, since Consul responds
// with status 500.
func (s *Server) coordinateUpdate(_ context.Context, c *call, u api.CoordinateUpdate) (api.WriteResponse, error) {
	if u.Node == "" {
		return api.WriteResponse{}, fault.New(fault.Internal, "Must provide node")
	}
	if err := coordinate.Check(u.Coord); err != nil {
		return api.WriteResponse{}, fault.Wrap(fault.Internal, err)
	}
	s.coordinates.add(u.NodeCoordinate)
	return api.WriteResponse{}, nil
}

// coordinateNodes lists the coordinates of the nodes that the caller may read.
func (s *Server) coordinateNodes(ctx context.Context, c *call,
	r api.CoordinateRequest) (api.List[api.NodeCoordinate], error) {
	return coordinates(ctx, s, c, coordinate.Nodes)
}

// coordinateNode lists the coordinates of a node, one per network segment.
func (s *Server) coordinateNode(ctx context.Context, c *call,
	r api.CoordinateRequest) (api.List[api.NodeCoordinate], error) {
	return coordinates(ctx, s, c,
		func(tx *store.Txn, ws store.WatchSet) (uint64, []api.NodeCoordinate, error) {
			return coordinate.Node(tx, ws, r.Node)
		})
}

func coordinates(ctx context.Context, s *Server, c *call,
	find func(*store.Txn, store.WatchSet) (uint64, []api.NodeCoordinate, error)) (api.List[api.NodeCoordinate], error) {
	var resp api.List[api.NodeCoordinate]
	err := s.run(ctx, c, &resp.QueryMeta,
		func(tx *store.Txn, ws store.WatchSet) (index uint64, found bool, err error) {
			index, resp.Items, err = find(tx, ws)
			resp.Items = authz.Filter(c.Permissions, &resp.QueryMeta, resp.Items, authz.CoordinateVisible)
			return index, len(resp.Items) > 0, err
		})
	return resp, err
}

// coordinateDatacenters lists the coordinates of the servers of each datacenter. Without a WAN pool
// it lists the LAN coordinates of this datacenter's servers.
func (s *Server) coordinateDatacenters(context.Context, *call, api.QueryOptions) ([]api.DatacenterCoordinates, error) {
	if s.wan.err == nil {
		return s.wan.router.Coordinates(), nil
	}
	tx := s.fsm.Store().Read()
	local := api.DatacenterCoordinates{Datacenter: s.config.Datacenter, AreaID: api.WANArea,
		Coordinates: []api.NodeCoordinate{}}
	_, servers, err := catalog.Instances(tx, nil, api.ServerServiceName, nil, nil)
	if err != nil {
		return nil, err
	}
	for _, i := range servers {
		_, found, err := coordinate.Node(tx, nil, i.Node)
		if err != nil {
			return nil, err
		}
		local.Coordinates = append(local.Coordinates, found...)
	}
	return []api.DatacenterCoordinates{local}, nil
}

// Coordinate returns this agent's coordinate in the LAN pool.
func (s *Server) Coordinate() *api.Coordinate { return s.pool.Coordinate() }

// sortNear sorts items by the round trip time of their nodes from a source; the source's own node
// counts as zero. Other nodes without a coordinate come last, and ties keep their order.
func sortNear[Item any](tx *store.Txn, from api.Source, items []Item) error {
	name, err := sourceNode(tx, from)
	if err != nil || name == "" {
		return err
	}
	origin, err := coordinate.Find(tx, name)
	if err != nil {
		return err
	}
	distances := map[string]time.Duration{}
	for _, item := range items {
		coords, err := coordinate.Find(tx, nodeOf(item))
		if err != nil {
			return err
		}
		if distances[nodeOf(item)] = coordinate.Distance(origin, coords); names.Equal(nodeOf(item), name) {
			distances[nodeOf(item)] = 0
		}
	}
	slices.SortStableFunc(items, func(a, b Item) int {
		return cmp.Compare(distances[nodeOf(a)], distances[nodeOf(b)])
	})
	return nil
}

// nodeOf returns the name of the node of an item.
func nodeOf(item any) string {
	switch item := item.(type) {
	case api.Node:
		return item.Node
	case api.CatalogService:
		return item.Node
	case api.HealthCheck:
		return item.Node
	case *api.HealthCheck:
		return item.Node
	case api.CheckServiceNode:
		return item.Node.Node
	}
	return ""
}

// sourceNode returns the name of a source's node, empty if there is none.
func sourceNode(tx *store.Txn, from api.Source) (string, error) {
	if from.Node != api.NearIP {
		return from.Node, nil
	}
	ip, err := netip.ParseAddr(from.IP)
	if err != nil {
		return "", nil // the client's address is unknown
	}
	_, nodes, err := catalog.Nodes(tx, nil, nil)
	for _, n := range nodes {
		if addr, err := netip.ParseAddr(n.Address); err == nil && addr == ip {
			return n.Node, nil
		}
	}
	return "", err
}
