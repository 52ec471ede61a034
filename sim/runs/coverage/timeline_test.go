package coverage

import (
	"reflect"
	"testing"

	"tribune/sim/trace"
)

func TestTimelineRecordsEachBlockOnce(t *testing.T) {
	// The first function has two counters. The second has one, and is first called before Sample(3).
	counters := []uint32{2, 7, 0, 1, 0, 0, 0, 0, 0}
	timeline := &Timeline{counters: counters, seen: make([]bool, len(counters))}
	timeline.Sample(1)
	timeline.Sample(2)
	copy(counters, []uint32{2, 7, 0, 5, 0, 1, 7, 1, 1000})
	timeline.Sample(3)
	counters[3], counters[8] = 7, 5000
	timeline.Sample(4)
	want := []trace.Moment{{At: 1, Blocks: []uint32{3}}, {At: 3, Blocks: []uint32{8}}}
	if got := timeline.Moments(); !reflect.DeepEqual(got, want) {
		t.Errorf("Moments() = %v, want %v", got, want)
	}
}
