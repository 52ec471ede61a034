package kernel

import (
	"testing"

	"tribune/sim/detrt"
)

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

func TestOnlyMaxMachinesOpenDescriptors(t *testing.T) {
	for number, want := range map[int]bool{MaxMachines - 1: false, MaxMachines: true} {
		var d descriptors
		d.setFirst(0, (number+1)*detrt.FirstDescriptor+1)
		func() {
			defer func() {
				if got := recover() != nil; got != want {
					t.Errorf("add() on machine %d: panicked = %v, want %v", number, got, want)
				}
			}()
			d.add(&descriptor{})
		}()
	}
}
