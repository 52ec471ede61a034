package agent

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"time"

	"tribune/impl/api"
)

// Agents send their coordinates at a rate that depends on the size of the cluster: on average at most
// coordinateRate per second for all agents together, and at most one per coordinateInterval for each agent (Consul:
// sync_coordinate_rate_target, sync_coordinate_interval_min).
const (
	coordinateRate     = 64
	coordinateInterval = 15 * time.Second
	coordinateTimeout  = 10 * time.Second
)

// coordinateSender provides the agent's network coordinate, and sends it to a server.
type coordinateSender interface {
	Size() int // number of members of the LAN pool
	Coordinate() *api.Coordinate
	CoordinateUpdate(context.Context, api.CoordinateUpdate) (api.WriteResponse, error)
}

// Coordinate returns the agent's position in the LAN pool, or nil if coordinates are disabled.
func (a *Agent) Coordinate() *api.Coordinate {
	if a.config.DisableCoordinates {
		return nil
	}
	return a.backend.Coordinate()
}

// sendCoordinates sends a node's coordinate to the servers periodically, until ctx ends.
func sendCoordinates(ctx context.Context, node string, sender coordinateSender, token func() string, log *slog.Logger) {
	for {
		interval := updateInterval(sender.Size())
		select {
		case <-ctx.Done():
			return
		case <-time.After(interval + rand.N(interval)):
		}
		c := sender.Coordinate()
		if c == nil {
			continue
		}
		sendCtx, cancel := context.WithTimeout(ctx, coordinateTimeout)
		_, err := sender.CoordinateUpdate(sendCtx, api.CoordinateUpdate{
			NodeCoordinate: api.NodeCoordinate{Node: node, Coord: c}, WriteOptions: api.WriteOptions{Token: token()},
		})
		cancel()
		if err != nil && ctx.Err() == nil {
			log.Warn("could not send the network coordinate to a server", "error", err)
		}
	}
}

// updateInterval returns the minimum time between updates of one agent, for a number of agents.
func updateInterval(agents int) time.Duration {
	return max(coordinateInterval, time.Duration(agents)*time.Second/coordinateRate)
}
