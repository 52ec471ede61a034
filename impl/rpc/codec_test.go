package rpc

import (
	"bytes"
	"io"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/status"

	"tribune/impl/base/fault"
)

// message has fields of types that are common in requests and responses.
type message struct {
	Text  string
	Bytes []byte
	Count uint64
	Delta int64
	Yes   bool
	List  []string
	Table map[string]uint64
	Rows  []struct{ Key, Value string }
	Inner struct{ A, B int32 }
}

func decode(b []byte) (message, error) {
	var m message
	err := newCodec().Unmarshal(mem.BufferSlice{mem.SliceBuffer(b)}, &m)
	return m, err
}

func encode(t testing.TB, v any) []byte {
	t.Helper()
	b, err := newCodec().Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return b.Materialize()
}

func FuzzCodec(f *testing.F) {
	f.Add([]byte{})
	f.Add(encode(f, message{}))
	f.Add(encode(f, message{Text: "ä", Bytes: []byte{0, 255}, Count: 1 << 63, Delta: -1, Yes: true,
		List: []string{"", "b"}, Table: map[string]uint64{"k": 1}}))
	f.Add([]byte{0x81, 0xa5, 'B', 'y', 't', 'e', 's', 0xc6, 0xff, 0xff, 0xff, 0xff}) // a length of 2^32-1 bytes
	f.Add([]byte{0x81, 0xa4, 'L', 'i', 's', 't', 0xdd, 0x7f, 0xff, 0xff, 0xff})      // a length of 2^31-1 strings
	f.Add(bytes.Repeat([]byte{0x91}, 4096))                                          // nested lists
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := decode(b)
		if err != nil {
			return
		}
		encoded := encode(t, m)
		decoded, err := decode(encoded)
		if err != nil {
			t.Fatalf("decode(encode(%+v)) = %v, want success", m, err)
		}
		if len(m.Table) < 2 && !bytes.Equal(encoded, encode(t, decoded)) {
			t.Fatalf("decode(encode(%+v)) = %+v, want the same message", m, decoded)
		}
	})
}

func TestFromWireErrorKinds(t *testing.T) {
	for _, c := range []struct {
		name string
		err  error
		sent bool
		want fault.Kind
	}{
		{"not sent", status.Error(codes.Unavailable, "no connection"), false, fault.Unavailable},
		{"connection lost", status.Error(codes.Unavailable, "transport is closing"), true, fault.Unknown},
		{"code Unknown", status.FromContextError(io.ErrUnexpectedEOF).Err(), true, fault.Unknown},
		{"over the limit", status.Error(codes.ResourceExhausted, "too large"), true, fault.TooLarge},
		{"unknown method", status.Error(codes.Unimplemented, "no"), true, fault.Invalid},
		{"a valid kind", status.Error(firstCode+codes.Code(fault.Denied), "no"), true, fault.Denied},
		{"an unknown kind", status.Error(firstCode+99, "no"), true, fault.Unknown},
		{"a code that would overflow to a valid kind", status.Error(firstCode+256+codes.Code(fault.Denied), "no"), true,
			fault.Unknown},
	} {
		if got := fault.Of(fromWire(c.err, c.sent)); got != c.want {
			t.Errorf("%s: kind of fromWire() = %v, want %v", c.name, got, c.want)
		}
	}
	if toWire(nil) != nil || fromWire(nil, true) != nil {
		t.Error("toWire(nil) or fromWire(nil) returned an error, want nil")
	}
}

func TestServerRefusesRequestWithTooManyValues(t *testing.T) {
	for n, wantErr := range map[int]bool{1000: false, maxRequestValues: true} {
		b := encode(t, map[string][]struct{}{"Rows": make([]struct{}, n)})
		err := serverCodec{newCodec()}.Unmarshal(mem.BufferSlice{mem.SliceBuffer(b)}, new(message))
		if (err != nil) != wantErr {
			t.Errorf("Unmarshal(%d empty rows) = %v, want an error: %t", n, err, wantErr)
		}
	}
}
