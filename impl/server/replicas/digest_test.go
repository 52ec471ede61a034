package replicas

import (
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/fsm"
)

func mustDigest(t *testing.T, s fsm.State) Digest {
	t.Helper()
	d, err := digestOf(t.Context(), s)
	if err != nil {
		t.Fatalf("digestOf() = %v, want success", err)
	}
	return d
}

func TestHashIgnoresWhatSnapshotsLose(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		a, b  any
		equal bool
	}{
		{api.DirEntry{Key: "a"}, api.DirEntry{Key: "a", Value: []byte{}}, true},
		{api.Node{Node: "a"}, api.Node{Node: "a", Meta: map[string]string{}}, true},
		{api.HealthCheck{Node: "a"}, api.HealthCheck{Node: "a", ExposedPort: 1}, true},
		{api.ACLToken{CreateTime: now}, api.ACLToken{CreateTime: now.In(time.FixedZone("", 3600))}, true},
		{api.ACLToken{CreateTime: now}, api.ACLToken{CreateTime: now.Add(1)}, false},
		{api.DirEntry{Flags: 1}, api.DirEntry{LockIndex: 1}, false},
		{api.Node{}, api.Node{Meta: map[string]string{"a": ""}}, false},
		{[]string{"a", ""}, []string{"", "a"}, false},
	} {
		if h := newHasher(); (h.sum(c.a) == h.sum(c.b)) != c.equal || h.err != nil {
			t.Errorf("hashes of %+v and %+v are equal: %t, error %v; want %t", c.a, c.b, !c.equal, h.err, c.equal)
		}
	}
}

// fill gives a value to all that v holds, unstored fields included, and one item to each list and map.
func fill(v reflect.Value) {
	switch kind := v.Kind(); {
	case v.Type() == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(time.Date(2020, 1, 2, 3, 4, 5, 6, time.FixedZone("", 3600))))
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem())
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0))
	case kind == reflect.Map:
		key, item := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		fill(key)
		fill(item)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, item)
	case kind == reflect.Struct:
		for _, field := range v.Fields() {
			if field.CanSet() {
				fill(field)
			}
		}
	case kind == reflect.String:
		v.SetString("text")
	case kind == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt(1)
	case v.CanUint():
		v.SetUint(1)
	case v.CanFloat():
		v.SetFloat(0.1)
	}
}

// TestDigestSurvivesEncoding fails for a new field of fsm.State that cannot be hashed, or that is hashed but not stored. A
// server that has loaded a snapshot would then differ from one that has applied the log.
func TestDigestSurvivesEncoding(t *testing.T) {
	var state, loaded fsm.State
	fill(reflect.ValueOf(&state).Elem())
	handle := &codec.MsgpackHandle{WriteExt: true}
	var encoded []byte
	codec.NewEncoderBytes(&encoded, handle).MustEncode(state)
	codec.NewDecoderBytes(encoded, handle).MustDecode(&loaded)
	before := mustDigest(t, state)
	if changed := before.differingTables(mustDigest(t, loaded)); len(changed) > 0 {
		t.Errorf("encoding and decoding a state changes the hashes of %v, want none", changed)
	}
	if got, want := len(before.Tables), reflect.TypeFor[fsm.State]().NumField(); got != want {
		t.Errorf("the digest of a full state has %d tables, want %d", got, want)
	}
}

// TestGoldenDigest pins what servers of different releases compare. If it fails, rename the requests between the servers
// before you change the hashes here: a rolling upgrade would otherwise raise a false alarm.
func TestGoldenDigest(t *testing.T) {
	var s fsm.State
	s.KV.Index = 7
	s.KV.Entries = []*api.DirEntry{{Key: "a", Value: []byte("1"), Flags: 2, RaftIndex: api.RaftIndex{CreateIndex: 3, ModifyIndex: 7}}}
	s.Autopilot = api.AutopilotConfig{CleanupDeadServers: true, MaxTrailingLogs: 250}
	want := map[string]string{
		"autopilot": "71c443096007167fa59a1abdd9d9903b2d86bd0fdc73aab9f7528c40f26f0045",
		"kv":        "77c8222e33f90ebb0334e3d157a7fa1653fe5f0092e600d043dcde72f0b7d579",
	}
	if got := mustDigest(t, s).Tables; !maps.Equal(got, want) {
		t.Errorf("digestOf() = %#v, want %#v", got, want)
	}
	others := []any{map[string]string{"b": "", "a": "x"}, []float64{0, -1.5}, time.Unix(1, 2), -1}
	h := newHasher()
	var sums []string
	for _, value := range others {
		sums = append(sums, h.sum(value))
	}
	if got, want := h.sum(sums), "3726f8de488f87ee85b99ffbb7f638f22c586f6dfc3ee893c65568da9ada2b53"; got != want {
		t.Errorf("the hash of the hashes of %v = %s, want %s", others, got, want)
	}
}

// TestFirstKey changes some of many keys, and compares the name that the chunks and rows yield with the first change.
func TestFirstKey(t *testing.T) {
	const keys = 3 * chunkSize
	edges := []int{0, chunkSize - 1, chunkSize, 2 * chunkSize, keys - 1}
	name := func(i int) string { return fmt.Sprintf("%04d", i) }
	rapid.Check(t, func(rt *rapid.T) {
		position := rapid.OneOf(rapid.SampledFrom(edges), rapid.IntRange(0, keys-1))
		changes := rapid.MapOfN(position, rapid.SampledFrom([]string{"only in a", "only in b", "flags"}), 1, 3).Draw(rt, "changes")
		readableFrom := position.Draw(rt, "first readable key")
		var a, b fsm.State
		for i := range keys {
			if changes[i] != "only in b" {
				a.KV.Entries = append(a.KV.Entries, &api.DirEntry{Key: name(i)})
			}
			switch changes[i] {
			case "", "only in b":
				b.KV.Entries = append(b.KV.Entries, &api.DirEntry{Key: name(i)})
			case "flags":
				b.KV.Entries = append(b.KV.Entries, &api.DirEntry{Key: name(i), Flags: 1})
			}
		}
		chunk := commonPrefix(mustDigest(t, a).Chunks, mustDigest(t, b).Chunks)
		mayRead := func(key string) bool { return key >= name(readableFrom) }
		got := firstDifference(rowsOf(a.KV.Entries, chunk, mayRead), rowsOf(b.KV.Entries, chunk, mayRead))

		changed := slices.Sorted(maps.Keys(changes))
		first := slices.IndexFunc(changed, func(i int) bool { return i >= readableFrom })
		isRight := first >= 0 && got == name(changed[first])
		mayBeEmpty := first != 0 // the rows need not reach a later change
		if !isRight && (got != "" || !mayBeEmpty) {
			rt.Errorf("firstDifference() = %q, want the first of %v from %d", got, changed, readableFrom)
		}
	})
}

func TestRowsOfInvalidChunk(t *testing.T) {
	for _, chunk := range []int{-1, 1, math.MaxInt, math.MinInt} {
		if rows := rowsOf([]*api.DirEntry{{Key: "a"}}, chunk, func(string) bool { return true }); rows != nil {
			t.Errorf("rowsOf(one entry, chunk %d) = %v, want none", chunk, rows)
		}
	}
}
