package coverage

import (
	"encoding/binary"
	"slices"
	"strings"
	"testing"
)

// counterFile returns a counter file with one function of three blocks, the second of which never ran.
func counterFile(t testing.TB) []byte {
	h := header{Magic: [4]byte([]byte(magic)), Version: version, Flavor: flavorULEB128, Funcs: 1, Strings: 2, Args: 1}
	data, err := binary.Append(nil, binary.LittleEndian, h)
	if err != nil {
		t.Fatal(err)
	}
	data = append(data, "ssa."...)
	for _, n := range []uint64{3, 7, 9, 1, 0, 300} {
		data = binary.AppendUvarint(data, n)
	}
	return data
}

func TestDecode(t *testing.T) {
	data := counterFile(t)
	want := []Counter{{Block{7, 9, 0}, 1}, {Block{7, 9, 2}, 300}}
	if got, err := decode(data); err != nil || !slices.Equal(got, want) {
		t.Errorf("decode() = %v, %v; want %v", got, err, want)
	}
	for n := range data {
		if got, err := decode(data[:n]); err == nil {
			t.Errorf("decode(%d of %d bytes) = %v, want an error", n, len(data), got)
		}
	}
	data[4]++
	if _, err := decode(data); err == nil || !strings.Contains(err.Error(), "version 2") {
		t.Errorf("decode(version 2) = %v, want an error that names the version", err)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(counterFile(f))
	f.Fuzz(func(t *testing.T, data []byte) {
		if counters, _ := decode(data); len(counters) > len(data) {
			t.Errorf("decode(%d bytes) returned %d counters, want at most one per byte", len(data), len(counters))
		}
	})
}
