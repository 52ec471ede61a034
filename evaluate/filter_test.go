package evaluate

import (
	"bytes"
	"testing"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/memberlist"
	"pgregory.net/rapid"
)

func message(kind byte, node string) []byte {
	var body []byte
	codec.NewEncoderBytes(&body, &codec.MsgpackHandle{}).MustEncode(map[string]any{"Node": node})
	return append([]byte{kind}, body...)
}

func TestSplitUndoesJoin(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all := rapid.SliceOfN(rapid.SliceOfN(rapid.Byte(), 1, 50), 2, 255).Draw(t, "messages")
		got := split(join(all))
		if len(got) != len(all) {
			t.Fatalf("split(join()) returned %d messages, want %d", len(got), len(all))
		}
		for i := range all {
			if !bytes.Equal(got[i], all[i]) {
				t.Fatalf("split(join())[%d] = %x, want %x", i, got[i], all[i])
			}
		}
	})
}

func TestFilterRemovesSuspicions(t *testing.T) {
	ping, suspectA, suspectB := message(pingMsg, "a"), message(suspectMsg, "a"), message(suspectMsg, "b")
	withCRC := append([]byte{hasCRCMsg, 1, 2, 3, 4}, join([][]byte{ping, suspectA})...)
	transport := &faultyTransport{noBuddy: true}
	for _, c := range []struct {
		name         string
		packet, want []byte
	}{
		{"a probe and the suspicion of its target", join([][]byte{ping, suspectA}), ping},
		{"the same with a checksum", withCRC, ping},
		{"a probe and a suspicion of another member", join([][]byte{ping, suspectB}), join([][]byte{ping, suspectB})},
		{"a probe", ping, ping},
		{"a suspicion", suspectA, suspectA},
	} {
		if got := transport.filter(c.packet); !bytes.Equal(got, c.want) {
			t.Errorf("%s: filter() = %x, want %x", c.name, got, c.want)
		}
	}
	transport = &faultyTransport{keep: func(m []byte) bool { return m[0] != suspectMsg }}
	if got := transport.filter(suspectA); len(got) != 0 {
		t.Errorf("filter(rejected message) = %x, want an empty packet", got)
	}
}

// discardTransport drops the packets that are written to it.
type discardTransport struct{ memberlist.NodeAwareTransport }

func (discardTransport) WriteToAddress([]byte, memberlist.Address) (time.Time, error) {
	return time.Time{}, nil
}

func TestByteCountIncludesRemovedChecksum(t *testing.T) {
	ping := message(pingMsg, "a")
	for _, packet := range [][]byte{ping, append([]byte{hasCRCMsg, 1, 2, 3, 4}, ping...)} {
		for _, noBuddy := range []bool{false, true} {
			transport := &faultyTransport{NodeAwareTransport: discardTransport{}, noBuddy: noBuddy}
			if _, err := transport.WriteToAddress(packet, memberlist.Address{}); err != nil || transport.bytes != len(packet) {
				t.Errorf("WriteToAddress(%x) with noBuddy %t: counted %d bytes, error %v; want %d bytes",
					packet, noBuddy, transport.bytes, err, len(packet))
			}
		}
	}
}
