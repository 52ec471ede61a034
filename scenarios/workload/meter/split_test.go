package meter_test

import (
	"slices"
	"testing"
	"time"

	"tribune/scenarios/spec/measure"
	"tribune/scenarios/workload/meter"
)

func TestSplit(t *testing.T) {
	s := newSite()
	// a2 is hit, and shares its zone with s2.
	for member, pause := range map[int]time.Duration{a1: 2 * sec, s2: 1 * sec, a2: 9 * sec} {
		isHit := member == a2
		s.StartHolder(s.now, member)
		s.OpenSession(s.now, member, "id")
		s.AddRequest(meter.Request{Member: member, Local: true, Write: true, OK: true, Call: 2 * sec, Return: 2 * sec})
		s.AddRequest(meter.Request{Member: member, Local: true, Write: true, OK: !isHit, Call: 3 * sec, Return: 3*sec + pause})
		s.AddLookup(meter.Lookup{Member: member, Sent: 2 * sec, Received: 2 * sec, Next: 3 * sec})
		s.AddLookup(meter.Lookup{Member: member, Sent: 3 * sec, Received: 3 * sec, Next: 4 * sec, Failed: isHit})
		s.LoseSession(s.now, member)
	}
	s.Heal(20 * sec)
	whole := s.Finish(20 * sec)
	split := s.Split([]string{"a2", "s3"})
	if !slices.Equal(split.Machines, []string{"a2"}) {
		t.Errorf("Split().Machines = %q, want only a2, since s3 has no application", split.Machines)
	}
	for _, tt := range []struct {
		name             measure.Name
		zone             string
		whole, hit, rest float64
	}{
		{measure.WriteOutage, "", 9, 9, 2},
		{measure.WriteOutage, "west", 9, 9, 1},
		{measure.RequestsFailed, "", 0.25, 0.5, 0},
		{measure.DNSFailed, "", 0.25, 0.5, 0},
		{measure.SessionsEnded, "", 3, 1, 2},
		{measure.SessionsEnded, "west", 2, 1, 1},
	} {
		var got []float64
		for _, values := range [][]measure.Value{whole.Values, split.Hit, split.Rest} {
			if v, ok := (measure.Results{Values: values}).Get(tt.name, tt.zone); ok {
				got = append(got, v.Amount)
			}
		}
		if want := []float64{tt.whole, tt.hit, tt.rest}; !slices.Equal(got, want) {
			t.Errorf("%s of the site, of a2 and of the rest = %v, want %v", tt.name.In(tt.zone), got, want)
		}
	}
}
