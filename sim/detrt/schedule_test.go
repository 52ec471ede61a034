package detrt_test

import (
	"math"
	"strings"
	"testing"

	"tribune/sim/detrt"
)

func TestScheduleTextRoundTrip(t *testing.T) {
	for _, text := range []string{"shuffle", "walk", "pct", "pct:1", "pct:16", "pct:2:64", "pct:3:1000000",
		"walk+atomic", "pct:2:64+go+sync+atomic+wake"} {
		s, err := detrt.ParseSchedule(text)
		if err != nil || s.String() != text {
			t.Errorf("ParseSchedule(%q) = %v, %v; want %[1]s", text, s, err)
		}
	}
	for text, schedule := range map[string]detrt.Schedule{
		"shuffle":   {},
		"pct:3:100": {Kind: "pct", Window: 100},
	} {
		if got := schedule.String(); got != text {
			t.Errorf("%#v.String() = %s, want %s", schedule, got, text)
		}
	}
}

func TestParseScheduleErrors(t *testing.T) {
	for text, wantErr := range map[string]string{
		"":               "not one of shuffle, walk, pct",
		"random":         "not one of shuffle, walk, pct",
		"walk+map":       "not one of go, sync, atomic, wake",
		"walk:2":         "only pct",
		"pct:0":          "not a positive integer",
		"pct:x":          "not a positive integer",
		"pct:17":         "not between 1 and 16",
		"pct:2:99999999": "",
		"pct:2:1:1":      "want a kind",
	} {
		_, err := detrt.ParseSchedule(text)
		if wantErr == "" && err != nil || wantErr != "" && (err == nil || !strings.Contains(err.Error(), wantErr)) {
			t.Errorf("ParseSchedule(%q) error = %v, want %q (empty: no error)", text, err, wantErr)
		}
	}
}

func TestFeaturesAreCountedAndJoined(t *testing.T) {
	a, b := detrt.Features{0b0011, 0}, detrt.Features{0b0110, 1}
	union, added := a.Join(b)
	if added != 2 || union.Len() != 4 || a.Len() != 2 {
		t.Errorf("Join() = %b, %d with receiver %b; want 4 bits, 2 of them added, and 2 in the receiver", union, added, a)
	}
	if e := union.Estimate(); math.Abs(e-16*math.Log(16.0/12)) > 1e-9 {
		t.Errorf("Estimate() with 4 of 16 bits set = %.2f, want %.2f", e, 16*math.Log(16.0/12))
	}
	if e := (detrt.Features{255}).Estimate(); !math.IsInf(e, 1) {
		t.Errorf("Estimate() with all bits set = %v, want +Inf", e)
	}
}
