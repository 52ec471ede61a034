package sparse

import (
	"reflect"
	"testing"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/base/pack"
)

func library() *pack.Codec { return pack.New(&codec.MsgpackHandle{WriteExt: true}) }

// fill sets most parts of v by reflection, so that the tests notice a new field. Unlike rapid.Make, it leaves others
// zero, and tells nil from empty.
func fill(t *rapid.T, v reflect.Value) {
	if !v.CanSet() || rapid.IntRange(0, 5).Draw(t, "zero") == 5 {
		return
	}
	lengths := rapid.IntRange(0, 2)
	switch v.Kind() {
	case reflect.String:
		v.SetString(rapid.String().Draw(t, "text"))
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Int, reflect.Int64:
		v.SetInt(rapid.Int64().Draw(t, "number"))
	case reflect.Uint8, reflect.Uint64:
		v.SetUint(rapid.Uint64().Draw(t, "number"))
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(t, v.Elem())
	case reflect.Struct:
		for _, field := range v.Fields() {
			fill(t, field)
		}
	case reflect.Slice:
		n := lengths.Draw(t, "length")
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		for i := range n {
			fill(t, v.Index(i))
		}
	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		for range lengths.Draw(t, "length") {
			value := reflect.New(v.Type().Elem()).Elem()
			fill(t, value)
			v.SetMapIndex(reflect.ValueOf(rapid.String().Draw(t, "key")), value)
		}
	}
}

func zeroLike(message any) any { return reflect.New(reflect.TypeOf(message).Elem()).Interface() }

// checkRoundTrips checks that a message arrives as it does between two agents that use the library alone.
func checkRoundTrips(t rapid.TB, c Codec, lib *pack.Codec, message any) {
	full, err := lib.Encode(message)
	if err != nil {
		t.Fatal(err)
	}
	want := zeroLike(message)
	if err := lib.Decode(full, want); err != nil {
		t.Fatal(err)
	}
	b, _ := c.Encode(message, 0)
	if got := zeroLike(message); !c.Decode(b, got) || !reflect.DeepEqual(got, want) {
		t.Fatalf("Decode(%q) = %+v, want %+v", b, got, want)
	}
	if got := zeroLike(message); lib.Decode(b, got) != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("the library's Decode(%q) = %+v, want %+v", b, got, want)
	}
}

func TestEqualsLibrary(t *testing.T) {
	c, lib := New(), library()
	for pointer := range c.layouts {
		rapid.Check(t, func(t *rapid.T) {
			message := reflect.New(pointer.Elem())
			fill(t, message.Elem())
			checkRoundTrips(t, c, lib, message.Interface())
		})
	}
	long := &api.List[api.Node]{Items: make([]api.Node, 1<<16)}
	long.Items[len(long.Items)-1].Node = "last"
	checkRoundTrips(t, c, lib, long)
}

func FuzzDecode(f *testing.F) {
	c, lib := New(), library()
	type message = api.List[api.CheckServiceNode]
	example := &message{Items: []api.CheckServiceNode{{
		Node:    &api.Node{Node: "n", Meta: map[string]string{"a": "b"}},
		Service: &api.NodeService{Port: -1, Proxy: &api.ServiceProxy{Config: api.Verbatim("{}")}},
		Checks:  []api.HealthCheck{{ServiceTags: []string{"v1"}}},
	}}}
	b, _ := c.Encode(example, 0)
	full, _ := lib.Encode(example)
	f.Add(b)
	f.Add(b[:len(b)-1])
	f.Add(full)
	f.Add([]byte("\x81\xa5Items\xdd\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, b []byte) {
		var got, want message
		if c.Decode(b, &got) {
			if err := lib.Decode(b, &want); err != nil {
				t.Fatalf("Decode(%q) succeeded, but the library returns %v", b, err)
			}
		}
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("Decode(%q) = %+v, want %+v", b, got, want)
		}
	})
}
