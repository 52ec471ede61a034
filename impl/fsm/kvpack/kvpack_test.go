package kvpack

import (
	"bytes"
	"reflect"
	"strings"
	"testing"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/base/msgpack"
	"tribune/impl/base/pack"
)

func library() *pack.Codec { return pack.New(&codec.MsgpackHandle{WriteExt: true}) }

func encode(t rapid.TB, c *pack.Codec, v any) []byte {
	b, err := c.Encode(v)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// drawWrite fills all fields by reflection, so that the tests notice a new one.
func drawWrite(t *rapid.T) *api.KVApplyRequest {
	w := rapid.Make[api.KVApplyRequest]().Draw(t, "write")
	lengths := rapid.SampledFrom([]int{0, 31, 32, 255, 256, 65535, 65536})
	if rapid.Bool().Draw(t, "at the limits of the formats") {
		w.Entry.Key = strings.Repeat("k", lengths.Draw(t, "key"))
		w.Entry.Value = make([]byte, lengths.Draw(t, "value"))
	} else if rapid.Bool().Draw(t, "without a value") {
		w.Entry.Value = nil
	}
	return &w
}

func drawTxn(t *rapid.T) *api.TxnRequest {
	r := api.TxnRequest{AsOf: rapid.Uint64().Draw(t, "as of"), Ops: []api.TxnOp{},
		WriteOptions: rapid.Make[api.WriteOptions]().Draw(t, "options")}
	for _, op := range rapid.SliceOfN(rapid.Make[api.TxnKVOp](), 0, 20).Draw(t, "operations") {
		r.Ops = append(r.Ops, api.TxnOp{KV: &op})
	}
	return &r
}

func TestEncodingEqualsLibrary(t *testing.T) {
	c := library()
	rapid.Check(t, func(t *rapid.T) {
		w := drawWrite(t)
		if got, want := AppendWrite(nil, w), encode(t, c, w); !bytes.Equal(got, want) {
			t.Fatalf("AppendWrite() = %.300q, want %.300q", got, want)
		}
	})
	for _, n := range []int{0, 15, 16, 65535, 65536} {
		head, list := msgpack.AppendListHead(nil, n), encode(t, c, make([]bool, n))
		if values, length := ListHead(list); !bytes.Equal(head, list[:len(list)-n]) || values != n || length != len(head) {
			t.Errorf("AppendListHead(%d) = %x, ListHead() = %d, %d; want %x", n, head, values, length, list[:len(list)-n])
		}
	}
}

// checkDecode checks that Decode declines or agrees with the library, and returns its result.
func checkDecode[T any](t rapid.TB, c *pack.Codec, b []byte) int {
	var got, want T
	n := Decode(b, &got)
	if n > 0 {
		if err := c.Decode(b[:n], &want); err != nil {
			t.Fatalf("Decode(%.300q) = %d, want it to decline because of: %v", b, n, err)
		}
	}
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("Decode(%.300q) = %d, %#v; want %#v", b, n, got, want)
	}
	return n
}

func checkValidAndDamaged[T any](t *rapid.T, c *pack.Codec, v any) {
	b := encode(t, c, v)
	if n := checkDecode[T](t, c, b); n != len(b) {
		t.Fatalf("Decode(%.300q) = %d, want %d", b, n, len(b))
	}
	for range 10 {
		damaged, at := bytes.Clone(b), rapid.IntRange(0, min(len(b), 400)-1).Draw(t, "position")
		checkDecode[T](t, c, damaged[:at])
		damaged[at] = rapid.Byte().Draw(t, "byte")
		checkDecode[T](t, c, damaged)
	}
}

func TestDecodingEqualsLibrary(t *testing.T) {
	// The second codec has the old msgpack specification, like Consul's snapshots.
	for _, c := range []*pack.Codec{library(), pack.New(&codec.MsgpackHandle{})} {
		rapid.Check(t, func(t *rapid.T) {
			w := drawWrite(t)
			checkValidAndDamaged[api.KVApplyRequest](t, c, w)
			checkValidAndDamaged[*api.DirEntry](t, c, &w.Entry)
			checkValidAndDamaged[api.TxnRequest](t, c, drawTxn(t))
		})
	}
}

func TestDeclinesOtherOperations(t *testing.T) {
	b := encode(t, library(), api.TxnRequest{Ops: []api.TxnOp{{KV: &api.TxnKVOp{}}, {Node: &api.TxnNodeOp{}}}})
	if n := checkDecode[api.TxnRequest](t, library(), b); n != 0 {
		t.Errorf("Decode() of a transaction on a node = %d, want 0", n)
	}
}

func FuzzDecode(f *testing.F) {
	c := library()
	f.Add(AppendWrite(nil, &api.KVApplyRequest{Op: api.KVSet, Entry: api.DirEntry{Key: "a", Value: []byte("b")}}))
	f.Add(encode(f, c, api.TxnRequest{Ops: []api.TxnOp{{KV: &api.TxnKVOp{Verb: api.TxnSet, Key: "a"}}}}))
	f.Fuzz(func(t *testing.T, b []byte) {
		checkDecode[api.KVApplyRequest](t, c, b)
		checkDecode[api.TxnRequest](t, c, b)
	})
}
