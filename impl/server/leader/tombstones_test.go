package leader

import (
	"testing"
	"time"
)

func TestTombstonesAreDueAfterTheirTTL(t *testing.T) {
	start := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	var ts tombstones
	for _, c := range []struct {
		after  time.Duration
		latest uint64
		want   uint64
	}{
		{0, 0, 0},
		{time.Minute, 10, 0},
		{2 * time.Minute, 10, 0},
		{5 * time.Minute, 20, 0},
		{16*time.Minute - time.Second, 20, 0},
		{16 * time.Minute, 20, 10},
		{17 * time.Minute, 20, 0},
		{time.Hour, 30, 20},
		{2 * time.Hour, 30, 30},
		{3 * time.Hour, 30, 0},
	} {
		got := ts.due(start.Add(c.after), c.latest)
		if got != c.want {
			t.Errorf("due(after %v, latest %d) = %d, want %d", c.after, c.latest, got, c.want)
		}
	}
}
