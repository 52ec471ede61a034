package kernel

import "testing"

// TestClosedDescriptorNumberIsReusedLast checks that add cycles through all free numbers in order, and skips
// one that is still open.
func TestClosedDescriptorNumberIsReusedLast(t *testing.T) {
	d := descriptors{first: 1000}
	keptOpen := d.add(&descriptor{})
	for i := range 2 * maxDescriptors {
		number := d.add(&descriptor{})
		if want := keptOpen + 1 + i%(maxDescriptors-1); number != want {
			t.Fatalf("call %d of add() = %d, want %d", i, number, want)
		}
		*d.slot(number) = nil
	}
	if d.get(keptOpen) == nil {
		t.Errorf("get(%d) = nil, want the descriptor that stayed open", keptOpen)
	}
}
