package delta

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/memory"
	"tribune/impl/base/metrics"
	"tribune/impl/base/sizes"
	"tribune/impl/request"
	"tribune/impl/rpc/sparse"
)

type (
	node     = api.Node
	service  = api.CatalogService
	check    = api.HealthCheck
	instance = api.CheckServiceNode
)

const ample = 1 << 30

func newReceiver(limit int) *Receiver { return NewReceiver("dc1", limit, metrics.New()) }

func newSender(minItems, limit int) *Sender {
	return NewSender(sizes.Limits{DeltaMinItems: minItems, DeltaCache: limit})
}

// query sends a blocking query through r. It passes each response of serve through the codec of the wire.
func query[T Item](ctx context.Context, r *Receiver, req api.CatalogRequest, serve func(*api.CatalogRequest) api.List[T]) (api.List[T], error) {
	var resp api.List[T]
	req.MinQueryIndex = 1
	c := request.Method[api.CatalogRequest, api.List[T]]{Name: "List", Kind: request.BlockingRead}.NewCall(&req, &resp)
	err := r.Do(ctx, c, func() error {
		codec := sparse.New()
		if b, _ := codec.Encode(new(serve(&req)), 0); !codec.Decode(b, &resp) {
			return fmt.Errorf("cannot decode %q", b)
		}
		return nil
	})
	return resp, err
}

// checkSize checks that a store has counted its slots, and is within its limit.
func checkSize(t rapid.TB, s *store) {
	sum := 0
	for _, element := range s.slots {
		sum += element.Value.(slot).size
	}
	if sum != s.size || sum > s.limit || s.recent.Len() != len(s.slots) {
		t.Fatalf("%d slots have %d bytes, counted as %d slots with %d; want at most %d", len(s.slots), sum, s.recent.Len(), s.size, s.limit)
	}
}

// checkAgainstWholeList changes a list at will, while an agent follows it at several servers and with several tokens.
func checkAgainstWholeList[T Item](t *testing.T, newItem func(id, content string) T) {
	limits := rapid.SampledFrom([]int{ample, 30_000, 8000, 256})
	contents := rapid.SampledFrom([]string{"a", "b", "c"})
	drawSender := func(t *rapid.T) *Sender {
		return newSender(rapid.IntRange(1, 3).Draw(t, "minItems"), limits.Draw(t, "limit"))
	}
	rapid.Check(t, func(t *rapid.T) {
		r := newReceiver(limits.Draw(t, "limit"))
		servers := []*Sender{drawSender(t), drawSender(t)}
		var rows []*T
		change := func(t *rapid.T) {
			item := newItem(fmt.Sprint(rapid.IntRange(0, 9).Draw(t, "id")), contents.Draw(t, "content"))
			switch at := slices.IndexFunc(rows, func(row *T) bool { return sameID(row, &item) }); {
			case at < 0:
				rows = slices.Insert(rows, rapid.IntRange(0, len(rows)).Draw(t, "position"), &item)
			case rapid.Bool().Draw(t, "delete"):
				rows = slices.Delete(rows, at, at+1)
			default:
				rows[at] = &item
			}
		}
		var read func(t *rapid.T)
		read = func(t *rapid.T) {
			hidden := fmt.Sprint(rapid.IntRange(0, 2).Draw(t, "token"))
			var want []T
			got, err := query(context.Background(), r, api.CatalogRequest{QueryOptions: api.QueryOptions{Token: hidden}},
				func(req *api.CatalogRequest) api.List[T] {
					if rapid.IntRange(0, 4).Draw(t, "overtaken") == 4 { // may evict the base of this query
						change(t)
						read(t)
					}
					visible := slices.DeleteFunc(slices.Clone(rows), func(row *T) bool { return idOf(row).node == hidden })
					want = values(visible)
					s := rapid.SampledFrom(servers).Draw(t, "server")
					defer checkSize(t, &s.lists)
					switch rapid.SampledFrom([]string{"rows", "copies", "earlier release"}).Draw(t, "handler") {
					case "rows":
						return SendRows(s, "List", req, api.List[*T]{Items: visible})
					case "copies":
						return Send(s, "List", req, api.List[T]{Items: values(visible)})
					}
					return api.List[T]{Items: want}
				})
			if err != nil || got.Delta != nil || !reflect.DeepEqual(got.Items, want) {
				t.Fatalf("Do() = %+v, %v; want the items %+v", got, err, want)
			}
			for i, cache := range got.JSON {
				encoding, _ := json.Marshal(want[i]) // the items are plain data
				if cached, _ := cache.Get(func() ([]byte, error) { return encoding, nil }); !bytes.Equal(cached, encoding) {
					t.Fatalf("the cache of item %d has %q, want %q", i, cached, encoding)
				}
			}
			clear(got.Items) // they belong to the caller
			checkSize(t, &r.lists)
		}
		t.Repeat(map[string]func(*rapid.T){
			"change": change, "read": read,
			"change and read": func(t *rapid.T) { change(t); read(t) },
			"reorder":         func(t *rapid.T) { rows = rapid.Permutation(rows).Draw(t, "order") },
			"restart":         func(t *rapid.T) { servers[0] = drawSender(t) },
		})
	})
}

func newCheck(id, content string) check { return check{Node: id, CheckID: "check", Output: content} }

func TestResultEqualsWholeList(t *testing.T) {
	checkAgainstWholeList(t, newCheck)
	checkAgainstWholeList(t, func(id, content string) node { return node{Node: id, Meta: map[string]string{"m": content}} })
	checkAgainstWholeList(t, func(id, content string) service { return service{Node: id, ServiceTags: []string{content}} })
	checkAgainstWholeList(t, func(id, content string) instance {
		return instance{Node: &node{Node: id}, Service: &api.NodeService{ID: "web"}, Checks: []check{newCheck(id, content)}}
	})
}

// checks returns a check for each word, whose first letter is the node and whose rest is the output.
func checks(words string) (list api.List[check]) {
	for word := range strings.FieldsSeq(words) {
		list.Items = append(list.Items, newCheck(word[:1], word[1:]))
	}
	return list
}

// exchange sends a query from r to s, whose result is checks(words). It returns the response on the wire.
func exchange(t testing.TB, r *Receiver, s *Sender, req api.CatalogRequest, words string) (wire api.List[check]) {
	t.Helper()
	got, err := query(t.Context(), r, req, func(req *api.CatalogRequest) api.List[check] {
		wire = Send(s, "List", req, checks(words))
		return wire
	})
	if want := checks(words).Items; err != nil || !reflect.DeepEqual(got.Items, want) {
		t.Fatalf("Do() = %+v, %v; want the items %+v", got, err, want)
	}
	return wire
}

func TestOnlyChangesAreSent(t *testing.T) {
	r, s := newReceiver(ample), newSender(3, ample)
	for _, step := range []struct {
		list, sent string
		edits      int
	}{
		{"a b c d", "a b c d", 1},
		{"a b c d", "", 1},
		{"a b1 c d", "b1", 2},
		{"a b1 x c d y", "x y", 2},
		{"b1 x d y", "", 2},
		{"d y b1 x", "", 2},
		{"d y", "d y", 0}, // too few items
		{"d y b1", "", 1},
	} {
		wire, edits := exchange(t, r, s, api.CatalogRequest{}, step.list), 0
		if wire.Delta != nil {
			edits = len(wire.Delta.Edits)
		}
		if !reflect.DeepEqual(wire.Items, checks(step.sent).Items) || edits != step.edits {
			t.Errorf("Send(%q) = %+v with %+v, want %q with %d edits", step.list, wire.Items, wire.Delta, step.sent, step.edits)
		}
	}
}

func TestAgentsShareTheNameOfEqualResults(t *testing.T) {
	s, first, second := newSender(1, ample), newReceiver(ample), newReceiver(ample)
	exchange(t, first, s, api.CatalogRequest{}, "a")
	other := api.CatalogRequest{QueryOptions: api.QueryOptions{Token: "other"}}
	for _, list := range []string{"a b", "a b1"} {
		a, b := exchange(t, first, s, api.CatalogRequest{}, list), exchange(t, second, s, other, list)
		if a.Delta.Name != b.Delta.Name {
			t.Errorf("Send(%q) named the list %q and %q, want one name", list, a.Delta.Name, b.Delta.Name)
		}
	}
}

func TestOtherDatacentersSendWholeLists(t *testing.T) {
	remote := api.CatalogRequest{QueryOptions: api.QueryOptions{Datacenter: "dc2"}}
	if wire := exchange(t, newReceiver(ample), newSender(1, ample), remote, "a b"); wire.Delta != nil {
		t.Errorf("the response for another datacenter has %+v, want no differences", wire.Delta)
	}
}

func TestEvictedBaseIsReplacedWithoutWaiting(t *testing.T) {
	r, s := newReceiver(5000), newSender(1, ample)
	exchange(t, r, s, api.CatalogRequest{}, "a b")
	var indexes []uint64
	got, err := query(t.Context(), r, api.CatalogRequest{}, func(req *api.CatalogRequest) api.List[check] {
		whole := checks("a b1")
		if indexes = append(indexes, req.MinQueryIndex); req.MinQueryIndex > 0 {
			exchange(t, r, s, api.CatalogRequest{Node: "other"}, "x y z")
			whole.Held = time.Minute
		}
		return Send(s, "List", req, whole)
	})
	if want := checks("a b1").Items; err != nil || !reflect.DeepEqual(got.Items, want) || got.Held != time.Minute {
		t.Errorf("Do() = %+v, %v; want the items %+v, held for a minute", got, err, want)
	}
	if want := []uint64{1, 0}; !slices.Equal(indexes, want) {
		t.Errorf("the requests had the indexes %v, want %v", indexes, want)
	}
}

func TestWholeListIsChargedToTheBudget(t *testing.T) {
	r, s := newReceiver(ample), newSender(1, ample)
	large := "a" + strings.Repeat("x", 2*memory.Small)
	exchange(t, r, s, api.CatalogRequest{}, large)
	ctx, release := new(memory.Budget).Open(t.Context())
	defer release()
	_, err := query(ctx, r, api.CatalogRequest{}, func(req *api.CatalogRequest) api.List[check] { return Send(s, "List", req, checks(large+" b")) })
	if err != nil || memory.Charged(ctx) == nil {
		t.Errorf("Do() = %v and charged %v, want a charge for a large list with a small change", err, memory.Charged(ctx))
	}
}

// FuzzExpand gives an agent that holds the list "base" an arbitrary response.
func FuzzExpand(f *testing.F) {
	codec, base := sparse.New(), checks("a b c").Items
	for _, edits := range [][]api.ListEdit{
		{{From: 1, Keep: 2, Add: 1}}, {{Keep: 1, Add: 1}, {From: 2, Keep: 1}},
		{{From: -1, Keep: 1, Add: 1}}, {{From: 3, Keep: 1, Add: 1}}, {{From: 4, Add: 1}}, {{Keep: -1, Add: 1}},
		{{Add: 2}}, {{Add: -1}, {Add: 2}}, {{Keep: 3}}, {{Keep: 3, Add: 1}, {Keep: 3}},
	} {
		b, _ := codec.Encode(&api.List[check]{Items: checks("x").Items, Delta: &api.ListDelta{Name: "new", Base: "base", Edits: edits}}, 0)
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		var resp api.List[check]
		if !codec.Decode(b, &resp) || resp.Delta == nil || resp.Delta.Name == "base" {
			return
		}
		r := newReceiver(8000)
		first := api.List[check]{Items: base, Delta: &api.ListDelta{Name: "base", Edits: []api.ListEdit{{Add: len(base)}}}}
		if err := expand(t.Context(), r, queryKey{}, &first); err != nil {
			t.Fatal(err)
		}
		d, added := *resp.Delta, resp.Items
		err := expand(t.Context(), r, queryKey{}, &resp)
		checkSize(t, &r.lists)
		if err != nil {
			if fault.Of(err) != fault.Internal || len(resp.Items) > 0 {
				t.Fatalf("expand(%+v) = %v and left %+v, want an internal error and no items", d, err, resp.Items)
			}
			return
		}
		want, most := []check{}, len(base)+len(added)
		for _, e := range d.Edits {
			want = append(append(want, base[e.From:e.From+e.Keep]...), added[:e.Add]...)
			added = added[e.Add:]
		}
		if !reflect.DeepEqual(resp.Items, want) || len(added) > 0 || len(want) > most {
			t.Fatalf("expand(%+v) = %+v, want at most %d items with all added ones: %+v", d, resp.Items, most, want)
		}
	})
}
