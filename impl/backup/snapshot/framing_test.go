package snapshot

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"tribune/impl/api"
	"tribune/impl/backup/archive"
	"tribune/impl/base/pack"
	"tribune/impl/fsm/kv"
	"tribune/internal/testenv"
)

func TestLongCraftedStatesAreRefused(t *testing.T) {
	testenv.Long(t)
	const header = "\x81\xa9LastIndex\x09"
	sized := func(typeByte byte, n int) string {
		return string(binary.BigEndian.AppendUint32([]byte{typeByte}, uint32(n)))
	}
	emptyMaps := func(n int) string { return sized(0xdd, n) + strings.Repeat("\x80", n) }
	for _, c := range []struct{ name, state, want string }{
		{"long list", header + "\x03\x81\xadServiceChecks" + sized(0xdd, 70e6), "more values than the limit"},
		{"long text", header + "\x02\x81\xa3Key" + sized(0xdb, 70e6), "larger than the limit"},
		{"long list in the header", "\x82" + header[1:] + "\xa7Tribune\x81\xa5Freed" + emptyMaps(7e6), errSparse.Error()},
		{"several long lists", header + strings.Repeat("\x1f"+emptyMaps(1e6), 6), "more values than the limit"},
		{"many medium lists", header + strings.Repeat("\x03\x81\xadServiceChecks"+emptyMaps(1e5), 60), "more memory than the limit"},
		{"empty records", header + strings.Repeat("\x03\x80", 1e6), errSparse.Error()},
		{"missing content", header + "\x02\x81\xa3Key" + sized(0xdb, 60e6), "unexpected EOF"},
		{"deep nesting", header + "\x02\x81\xa1x" + strings.Repeat("\x91", 1e5) + "\x01", "depth"},
	} {
		if _, err := Load(rawSource([]byte(c.state))); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("Load(%s) = %v, want an error with %q", c.name, err, c.want)
		}
	}
}

// TestSmallestRecordsAreAccepted checks that the limits leave room for the sparsest states that writes produce.
func TestSmallestRecordsAreAccepted(t *testing.T) {
	s := must(Read(fromFile(fixture)))
	s.State.KV.Entries = append(s.State.KV.Entries, &api.DirEntry{Key: "k"})
	s.State.KV.Tombstones = append(s.State.KV.Tombstones, kv.Tombstone{Key: "k"})
	var b bytes.Buffer
	must(0, s.Write(&b))
	must(Scan(archive.Stream(&b), func(r Record) error {
		if r.Type != typeIndex && len(r.raw) < meanRecordSize {
			t.Errorf("a %v record has %d bytes, want at least %d", r.Type, len(r.raw), meanRecordSize)
		}
		return nil
	}))
	const valuesInMark = 5
	if b := must(pack.New(newHandle()).Encode(kv.LockMark{Key: "k"})); len(b) < valuesInMark*headerValueSize {
		t.Errorf("a LockMark has %d bytes, want at least %d", len(b), valuesInMark*headerValueSize)
	}
}
