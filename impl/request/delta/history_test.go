package delta

import (
	"fmt"
	"strings"
	"testing"

	"tribune/impl/api"
)

// wordsWith returns the words for checks on the nodes, which all have the given output.
func wordsWith(nodes string, output int) string {
	var words strings.Builder
	for _, node := range nodes {
		fmt.Fprintf(&words, "%c%03d ", node, output)
	}
	return words.String()
}

func withToken(token string) api.CatalogRequest {
	return api.CatalogRequest{QueryOptions: api.QueryOptions{Token: token}}
}

// heldBytes returns the size of the distinct entries of a store's lists.
func heldBytes(s *store) (size int) {
	seen := map[*entry[check]]bool{}
	for key := range s.slots {
		l := named[check](s, key.name)
		if l == nil {
			continue
		}
		for _, e := range l.entries {
			if !seen[e] {
				size += e.size
			}
			seen[e] = true
		}
	}
	return size
}

func TestSupersededListsAreDropped(t *testing.T) {
	const nodes = "abcdefghijklmnopqrst"
	for _, changing := range []int{1, len(nodes) / 2, len(nodes)} {
		r, s := newReceiver(ample), newSender(1, ample)
		exchange(t, r, s, withToken("0"), wordsWith(nodes, 0))
		stores := map[string]*store{"agent": &r.lists, "server": &s.lists}
		oneList := map[string]int{"agent": heldBytes(&r.lists), "server": heldBytes(&s.lists)}
		for i := range 200 {
			for token := range 3 {
				exchange(t, r, s, withToken(fmt.Sprint(token)), wordsWith(nodes[:changing], i)+wordsWith(nodes[changing:], 0))
			}
		}
		for side, lists := range stores {
			if got, most := heldBytes(lists), 3*oneList[side]; got > most {
				t.Errorf("after 200 changes of %d items, the %s holds %d bytes; want at most %d", changing, side, got, most)
			}
		}
	}
}

func TestLaggingQueryKeepsItsBase(t *testing.T) {
	r, s := newReceiver(ample), newSender(1, ample)
	steady := wordsWith("bcdefghijklmnopqrst", 0)
	exchange(t, r, s, withToken("slow"), steady+wordsWith("a", 0))
	for i := range 10 {
		exchange(t, r, s, withToken("fast"), steady+wordsWith("a", i))
	}
	if wire := exchange(t, r, s, withToken("slow"), steady+wordsWith("a", 10)); len(wire.Items) != 1 {
		t.Errorf("Send() sent %d items to a query that had missed ten changes of one item, want 1", len(wire.Items))
	}
}

func TestTokensWithOtherItemsKeepTheirBases(t *testing.T) {
	r, s := newReceiver(ample), newSender(1, ample)
	for round := range 2 {
		for _, visible := range []string{"abc", "def", "ghi", "jkl"} {
			wire := exchange(t, r, s, withToken(visible), wordsWith(visible, 0))
			if round > 0 && len(wire.Items) > 0 {
				t.Errorf("Send() sent %d items of the unchanged list %q, want none", len(wire.Items), visible)
			}
		}
	}
}
