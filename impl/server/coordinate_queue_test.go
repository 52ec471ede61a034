package server

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"tribune/impl/api"
)

// TestCoordinateQueueMatchesModel compares the queue with a map of the same capacity.
func TestCoordinateQueueMatchesModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var q coordinateQueue
		last := map[string]float64{}
		wantDropped := 0
		for i := range rapid.IntRange(0, 3*coordinateBatchSize*maxCoordinateBatches).Draw(t, "updates") {
			node := fmt.Sprint("n", rapid.IntRange(0, 2*coordinateBatchSize*maxCoordinateBatches).Draw(t, "node"))
			if _, known := last[node]; known || len(last) < coordinateBatchSize*maxCoordinateBatches {
				last[node] = float64(i)
			} else {
				wantDropped++
			}
			q.add(api.NodeCoordinate{Node: node, Coord: &api.Coordinate{Height: float64(i)}})
		}
		batches, dropped := q.take()
		if dropped != wantDropped || len(batches) > maxCoordinateBatches {
			t.Fatalf("take() = %d batches, %d dropped; want at most maxCoordinateBatches, %d dropped",
				len(batches), dropped, wantDropped)
		}
		previous := ""
		for _, b := range batches {
			if len(b) > coordinateBatchSize {
				t.Fatalf("batch size = %d, want at most coordinateBatchSize", len(b))
			}
			for _, c := range b {
				if height, known := last[c.Node]; !known || c.Coord.Height != height || c.Node <= previous {
					t.Fatalf("take() has node %q with height %v, want a queued node that sorts after %q, with height %v",
						c.Node, c.Coord.Height, previous, height)
				}
				previous = c.Node
				delete(last, c.Node)
			}
		}
		if len(last) > 0 {
			t.Fatalf("take() omitted the coordinates %v, want all that were queued", last)
		}
		if rest, _ := q.take(); len(rest) > 0 {
			t.Fatalf("second take() = %v, want none", rest)
		}
	})
}
