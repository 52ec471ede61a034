package libraries_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"testing"

	"pgregory.net/rapid"

	"tribune/sim/launch/libraries"
)

var errOdd = errors.New("odd")

// decodeAndHalve returns half of the number in a message, or errOdd if the number is odd.
func decodeAndHalve(data []byte) (uint64, error) {
	n := binary.BigEndian.Uint64(data)
	if n%2 == 1 {
		return 0, errOdd
	}
	return n / 2, nil
}

// TestSharedReturnsTheValueOfEachMessage uses more messages than the cache has slots.
func TestSharedReturnsTheValueOfEachMessage(t *testing.T) {
	shared := libraries.NewShared(decodeAndHalve)
	data := make([]byte, 8) // reused for each message, like a buffer for packets
	check := func(t rapid.TB, n uint64) {
		binary.BigEndian.PutUint64(data, n)
		want, wantErr := decodeAndHalve(data)
		if got, err := shared.Value(data); got != want || !errors.Is(err, wantErr) {
			t.Fatalf("Value(%d) = %d, %v; want %d, %v", n, got, err, want, wantErr)
		}
	}
	for n := range uint64(40_000) {
		check(t, n)
	}
	rapid.Check(t, func(t *rapid.T) {
		for _, n := range rapid.SliceOf(rapid.Uint64Range(0, 50_000)).Draw(t, "numbers") {
			check(t, n)
		}
	})
}

func TestSharedDecodesOnce(t *testing.T) {
	calls := 0
	shared := libraries.NewShared(func(data []byte) ([]byte, error) {
		calls++
		return bytes.Clone(data), nil
	})
	first, _ := shared.Value([]byte("a member"))
	second, _ := shared.Value([]byte("a member"))
	if calls != 1 || &first[0] != &second[0] {
		t.Errorf("two calls of Value() decoded %d times and returned %q and %q; want once, and one shared slice",
			calls, first, second)
	}
}
