package page

import (
	"testing"
	"time"
)

func TestUnfinishedFaultHasNoWindowForItsEnd(t *testing.T) {
	b := builder{run: Run{Facts: Facts{Virtual: int64(time.Minute)}, Faults: []Injection{{At: 30 * time.Second}}}}
	for _, w := range b.candidates() {
		if w.Why == "a fault ends" {
			t.Errorf("candidates() contains %+v, want no window for the end of the fault", w)
		}
	}
}
