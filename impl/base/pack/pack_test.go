package pack

import (
	"reflect"
	"strings"
	"sync"
	"testing"

	"github.com/hashicorp/go-msgpack/v2/codec"
)

type message struct {
	Text  string
	Bytes []byte
	Table map[string]int
}

func TestCodecWorksAfterFailure(t *testing.T) {
	c := New(&codec.MsgpackHandle{WriteExt: true})
	want := message{"a", []byte{1}, map[string]int{"b": 2}}
	good, err := c.Encode(want)
	if err != nil {
		t.Fatal(err)
	}
	for range 3 {
		for _, bad := range [][]byte{nil, {}, good[:len(good)-1], {0xc1}, []byte(strings.Repeat("\x91", 5000))} {
			if err := c.Decode(bad, new(message)); err == nil {
				t.Errorf("Decode(%.20q) succeeded, want an error", bad)
			}
		}
		if _, err := c.Encode(complex(1, 2)); err == nil {
			t.Error("Encode() of a complex number succeeded, want an error")
		}
		var got message
		if err := c.Decode(good, &got); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("Decode() = %+v, %v; want %+v", got, err, want)
		}
		if second, err := c.Encode(want); err != nil || string(second) != string(good) {
			t.Errorf("second Encode() = %q, %v; want %q", second, err, good)
		}
	}
}

func TestConcurrentUse(t *testing.T) {
	c := New(&codec.MsgpackHandle{WriteExt: true})
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() {
			want := message{Text: strings.Repeat("x", i*100), Bytes: []byte(strings.Repeat("y", i))}
			b, err := c.Encode(want)
			if err != nil {
				t.Error(err)
			}
			for range 100 {
				var got message
				if err := c.Decode(b, &got); err != nil || got.Text != want.Text || string(got.Bytes) != string(want.Bytes) {
					t.Errorf("Decode() = %+v, %v; want %+v", got, err, want)
				}
				input := append([]byte{}, b...)
				var decoded message
				if err := c.Decode(input, &decoded); err != nil {
					t.Error(err)
				}
				clear(input)
				if decoded.Text != want.Text || string(decoded.Bytes) != string(want.Bytes) {
					t.Errorf("Decode() result after its input was cleared = %+v, want %+v", decoded, want)
				}
			}
		})
	}
	wg.Wait()
}

func TestPoolKeepsNoLargeBuffer(t *testing.T) {
	c := New(&codec.MsgpackHandle{})
	if _, err := c.Encode(make([]byte, 2*maxPooled)); err != nil {
		t.Fatal(err)
	}
	if got := cap(c.encoders.Get().(*encoder).message); got > maxPooled {
		t.Errorf("the pool has a buffer of %d bytes, want at most %d", got, maxPooled)
	}
}
