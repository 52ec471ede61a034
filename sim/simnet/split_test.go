package simnet_test

import (
	"bytes"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"testing"
	"time"

	"tribune/netmodel"
	"tribune/sim/event"
	"tribune/sim/simnet"
	"tribune/sim/trace"
)

// shortReads collects the events of short reads.
type shortReads []string

func (r *shortReads) Record(e trace.Event) {
	if e.Kind == trace.NetShortRead {
		*r = append(*r, fmt.Sprintf("%s from %s: %s %d", e.Node, e.Peer, e.Text, e.Size))
	}
}

func TestSplitMakesReadsShort(t *testing.T) {
	const messages, size = 200, 4
	for _, c := range []struct {
		split, sender string
		wantShort     bool
	}{
		{split: "a", sender: "b", wantShort: true},
		{split: "b", sender: "b", wantShort: false}, // only the receiver counts
		{split: "a", sender: "a", wantShort: false}, // loopback
	} {
		inBubble(t, func(t *testing.T, loop *event.Loop) {
			var recorded, seen shortReads
			n := simnet.New(loop, &recorded, 1, netmodel.LAN())
			hosts := map[string]*simnet.Stack{
				"a": n.AddHost("a", netip.MustParseAddr("10.0.0.1")),
				"b": n.AddHost("b", netip.MustParseAddr("10.0.0.2")),
			}
			n.Split(c.split)
			l := listen(t, hosts["a"], ":80")
			defer l.Close()
			out := dial(t, hosts[c.sender], "a:80")
			defer out.Close()
			in, err := l.Accept()
			if err != nil {
				t.Fatal(err)
			}
			defer in.Close()
			for message := range slices.Chunk(testBytes(messages*size), size) {
				if _, err := out.Write(message); err != nil {
					t.Fatal(err)
				}
				got := make([]byte, size)
				for done := 0; done < size; {
					n, err := io.ReadAtLeast(in, got[done:], 1)
					if err != nil {
						t.Fatal(err)
					}
					if n < size-done {
						seen = append(seen, fmt.Sprintf("a from b: a read of up to %d bytes returned %d", size-done, n))
					}
					done += n
				}
				if !bytes.Equal(got, message) {
					t.Fatalf("%+v: Read() returned %x, want %x", c, got, message)
				}
				time.Sleep(time.Second)
			}
			if len(seen) > 0 != c.wantShort || !slices.Equal(recorded, seen) {
				t.Errorf("%+v: the short reads were %q, and the trace has %q; want the same in both", c, seen, recorded)
			}
		})
	}
}
