package linearizability

import (
	"slices"
	"testing"
)

// TestRefusedCASKeepsWrites checks that the second put is not removable, although no read returns its value:
// nothing else explains why the CAS was refused.
func TestRefusedCASKeepsWrites(t *testing.T) {
	history := []Op{
		{Kind: Put, Value: "a", Outcome: OK, Call: 0, Return: 1},
		{Kind: Get, Found: true, Seen: "a", SeenAt: 5, Outcome: OK, Call: 2, Return: 3},
		{Kind: Put, Value: "b", Outcome: OK, Call: 4, Return: 5},
		{Kind: CAS, Value: "c", Index: 5, Outcome: OK, Call: 6, Return: 7},
	}
	if got, want := removableOps(history, []int{0, 1, 2, 3}), []int{1, 3}; !slices.Equal(got, want) {
		t.Errorf("removableOps() = %v, want %v", got, want)
	}
}
