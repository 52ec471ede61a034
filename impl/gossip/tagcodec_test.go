package gossip_test

import (
	"maps"
	"testing"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"pgregory.net/rapid"

	"tribune/impl/gossip"
)

// TestDecodeUsualTags checks that all tags that serf encodes are decoded, and that damaged ones are either left to the
// general decoder or decoded as it would.
func TestDecodeUsualTags(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.OneOf(rapid.String(), rapid.StringN(30, 300, -1))
		size := rapid.IntRange(0, 20).Draw(t, "size")
		tags := rapid.MapOfN(text, text, size, size).Draw(t, "tags")
		var b []byte
		if err := codec.NewEncoderBytes(&b, &codec.MsgpackHandle{}).Encode(tags); err != nil {
			t.Fatal(err)
		}
		if got, ok := gossip.DecodeUsualTags(b); !ok || !maps.Equal(got, tags) {
			t.Fatalf("decodeUsualTags(%q) = %q, %t; want %q", b, got, ok, tags)
		}

		position := rapid.IntRange(0, len(b)-1)
		if cut := b[:position.Draw(t, "cut")]; isUsual(cut) {
			t.Fatalf("decodeUsualTags(%q) accepts truncated tags", cut)
		}
		b[position.Draw(t, "damaged")] = rapid.Byte().Draw(t, "byte")
		got, ok := gossip.DecodeUsualTags(b)
		want := map[string]string{}
		err := codec.NewDecoderBytes(b, &codec.MsgpackHandle{}).Decode(&want)
		if ok && (err != nil || !maps.Equal(got, want)) {
			t.Fatalf("decodeUsualTags(%q) = %q; the general decoder returns %q, %v", b, got, want, err)
		}
	})
}

func isUsual(b []byte) bool {
	_, ok := gossip.DecodeUsualTags(b)
	return ok
}
