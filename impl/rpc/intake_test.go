package rpc

import (
	"context"
	"testing"

	"google.golang.org/grpc/mem"

	"tribune/impl/base/fault"
	"tribune/impl/base/memory"
)

func TestRequestsAreLimited(t *testing.T) {
	const room = 1 << 20
	s := new(Server)
	others := s.intake.Begin()
	if err := others.Grow(256<<20 + memory.Small - room); err != nil {
		t.Fatal(err)
	}
	codec := serverCodec{newCodec()}
	for _, size := range []int{room, 2 * room, room} {
		handled := false
		method := Handle("Put", func(context.Context, []byte) (bool, error) {
			handled = true
			return true, nil
		})
		b, err := codec.encode(make([]byte, size), size)
		if err != nil {
			t.Fatal(err)
		}
		decode := func(v any) error { return codec.Unmarshal(mem.BufferSlice{mem.SliceBuffer(b)}, v) }
		_, err = method.desc.Handler(s, t.Context(), decode, nil)
		refused := fault.Of(fromWire(err, true)) == fault.Busy
		if fits := size <= room; handled != fits || refused == fits {
			t.Errorf("a request of %d bytes: handled = %t, error = %v; want fault.Busy: %t", size, handled, err, !fits)
		}
	}
}
