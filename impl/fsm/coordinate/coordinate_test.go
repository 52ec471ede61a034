package coordinate_test

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/fsm/coordinate"
	"tribune/impl/store"
)

// coordAt returns a coordinate at a distance in milliseconds along the first axis.
func coordAt(ms float64) *api.Coordinate {
	return &api.Coordinate{Vec: []float64{ms / 1000, 0, 0, 0, 0, 0, 0, 0}}
}

func TestInvalidCoordinates(t *testing.T) {
	coordWith := func(f func(c *api.Coordinate)) *api.Coordinate {
		c := coordAt(1)
		f(c)
		return c
	}
	for _, c := range []struct {
		name string
		c    *api.Coordinate
		want string
	}{
		{"valid", coordAt(1), ""},
		{"none", nil, "invalid coordinate"},
		{"not a number", coordWith(func(c *api.Coordinate) { c.Vec[3] = math.NaN() }), "invalid coordinate"},
		{"an infinite height", coordWith(func(c *api.Coordinate) { c.Height = math.Inf(1) }), "invalid coordinate"},
		{"an infinite adjustment", coordWith(func(c *api.Coordinate) { c.Adjustment = math.Inf(-1) }),
			"invalid coordinate"},
		{"a NaN error", coordWith(func(c *api.Coordinate) { c.Error = math.NaN() }), "invalid coordinate"},
		{"too few dimensions", coordWith(func(c *api.Coordinate) { c.Vec = c.Vec[:7] }), "incompatible coordinate"},
		{"no dimensions", &api.Coordinate{}, "incompatible coordinate"},
		{"too many dimensions", coordWith(func(c *api.Coordinate) { c.Vec = append(c.Vec, 0) }),
			"incompatible coordinate"},
	} {
		if err := coordinate.Check(c.c); c.want == "" && err != nil ||
			c.want != "" && (err == nil || err.Error() != c.want) {
			t.Errorf("%s: Check() = %v, want %q", c.name, err, c.want)
		}
	}
}

func TestDistance(t *testing.T) {
	inSegment := func(segment string, c *api.Coordinate) api.NodeCoordinate {
		return api.NodeCoordinate{Node: "n", Segment: segment, Coord: c}
	}
	list := func(all ...api.NodeCoordinate) []api.NodeCoordinate { return all }
	high := coordAt(3)
	high.Height = 0.002
	huge := coordAt(math.MaxFloat64)
	for _, c := range []struct {
		name string
		a, b []api.NodeCoordinate
		want time.Duration
	}{
		{"along an axis", list(inSegment("", coordAt(1))), list(inSegment("", coordAt(11))), 10 * time.Millisecond},
		{"with heights", list(inSegment("", coordAt(1))), list(inSegment("", high)), 4 * time.Millisecond},
		{"no coordinate", list(inSegment("", coordAt(1))), nil, coordinate.Unknown},
		{"different segments", list(inSegment("a", coordAt(1))), list(inSegment("b", coordAt(2))), coordinate.Unknown},
		{"the shared segment", list(inSegment("a", coordAt(1)), inSegment("b", coordAt(5))),
			list(inSegment("b", coordAt(7)), inSegment("c", coordAt(1))), 2 * time.Millisecond},
		{"nil coordinate", list(inSegment("", nil)), list(inSegment("", coordAt(1))), coordinate.Unknown},
		{"different dimensions", list(inSegment("", coordAt(1))),
			list(inSegment("", &api.Coordinate{Vec: []float64{1}})), coordinate.Unknown},
		{"more than a time.Duration", list(inSegment("", coordAt(1))), list(inSegment("", huge)), coordinate.Unknown},
	} {
		if got := coordinate.Distance(c.a, c.b); got.Round(time.Microsecond) != c.want.Round(time.Microsecond) {
			t.Errorf("%s: Distance() = %v, want %v", c.name, got, c.want)
		}
	}
}

// anyClosed reports whether one of the channels is closed.
func anyClosed(ws store.WatchSet) bool {
	for c := range ws {
		select {
		case <-c:
			return true
		default:
		}
	}
	return false
}

// TestTableMatchesModel compares the table with a map from node to coordinate, before and after
// Export and Import.
func TestTableMatchesModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newStore(t)
		model := map[string]float64{}
		tableIndex, removalIndex := uint64(0), uint64(0)
		nodeIndexes := map[string]uint64{}
		for index := range uint64(rapid.IntRange(1, 30).Draw(t, "steps")) {
			node := rapid.SampledFrom([]string{"a", "A", "ab", "b"}).Draw(t, "node")
			tx := s.Write()
			_, known := model[strings.ToLower(node)]
			if rapid.Bool().Draw(t, "put") {
				ms := float64(rapid.IntRange(0, 9).Draw(t, "ms"))
				must(t, coordinate.Put(tx, index+1, api.NodeCoordinate{Node: node, Coord: coordAt(ms)}))
				model[strings.ToLower(node)] = ms
				tableIndex = index + 1
				nodeIndexes[strings.ToLower(node)] = index + 1
			} else {
				must(t, coordinate.Forget(tx, index+1, node))
				delete(model, strings.ToLower(node))
				if known {
					tableIndex, removalIndex = index+1, index+1
				}
			}
			others := map[string]store.WatchSet{}
			for other := range model {
				if !strings.EqualFold(node, other) {
					others[other] = store.WatchSet{}
					_, _, err := coordinate.Node(s.Read(), others[other], other)
					must(t, err)
				}
			}
			tx.Commit()
			for other, ws := range others {
				if anyClosed(ws) {
					t.Fatalf("the watch of Node(%s) fired after a change of %s, want no wake-up", other, node)
				}
			}
		}
		dump, err := coordinate.Export(s.Read())
		must(t, err)
		restored := newStore(t)
		tx := restored.Write()
		must(t, coordinate.Import(tx, dump))
		tx.Commit()
		for _, s := range []*store.Store{s, restored} {
			index, all, err := coordinate.Nodes(s.Read(), nil)
			if must(t, err); index != tableIndex || len(all) != len(model) {
				t.Fatalf("Nodes() = index %d, %v; want index %d, %v", index, all, tableIndex, model)
			}
			for _, node := range []string{"a", "ab", "b"} {
				want := removalIndex
				if _, known := model[node]; known {
					want = nodeIndexes[node]
				}
				if got, _, err := coordinate.Node(s.Read(), nil, node); err != nil || got != want {
					t.Fatalf("Node(%s) = index %d, %v; want index %d", node, got, err, want)
				}
			}
			for _, c := range all {
				_, one, err := coordinate.Node(s.Read(), nil, strings.ToUpper(c.Node))
				if must(t, err); fmt.Sprint(one) != fmt.Sprint([]api.NodeCoordinate{c}) ||
					c.Coord.Vec[0] != model[strings.ToLower(c.Node)]/1000 {
					t.Fatalf("Nodes() has %v and Node() = %v; want both to match %v", c, one, model)
				}
			}
		}
	})
}

func newStore(t *rapid.T) *store.Store {
	s, err := store.New(coordinate.Tables()...)
	must(t, err)
	return s
}

func must(t *rapid.T, err error) {
	if err != nil {
		t.Fatal(err)
	}
}
