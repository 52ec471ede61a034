package kernel

import "testing"

// TestNumbersAreNotReusedSoon checks that a closed file's number goes to another file only after all other free
// numbers.
func TestNumbersAreNotReusedSoon(t *testing.T) {
	d := descriptors{first: 1000}
	open := d.add(&descriptor{})
	for i := range 2 * maxDescriptors {
		number := d.add(&descriptor{})
		if want := open + 1 + i%(maxDescriptors-1); number != want {
			t.Fatalf("call %d of add() = %d, want %d", i, number, want)
		}
		*d.at(number) = nil
	}
	if d.get(open) == nil {
		t.Errorf("get(%d) = nil, want the descriptor that stayed open", open)
	}
}
