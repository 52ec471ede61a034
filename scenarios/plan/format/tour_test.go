package format_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"tribune/scenarios/plan/format"
	"tribune/scenarios/workload/tour"
)

func TestInvalidTours(t *testing.T) {
	for text, want := range map[string]string{
		"recovery: {tour: true, chores: [rebot]}":         `did you mean "reboot"`,
		"recovery: {tour: true, chores: [client-outage]}": "client-outage needs client agents",
		"recovery: {chores: [reboot]}":                    "recovery.chores needs a tour",
	} {
		if _, err := format.Parse("x.yaml", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Parse(%q) = %v, want an error with %q", text, err, want)
		}
	}
}

// A missing key, false and an empty list all mean different things.
func TestTourSurvivesWriting(t *testing.T) {
	for _, text := range []string{"recovery: {tour: false}", "recovery: {tour: true}", "recovery: {tour: true, chores: []}"} {
		s, err := format.Parse("x.yaml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		written := format.Write(*s, "")
		again, err := format.Parse("x.yaml", written)
		if err != nil || !reflect.DeepEqual(again.Recovery, s.Recovery) || !strings.Contains(string(written), text) {
			t.Errorf("Write() of %q = %q, which parses with the error %v; want the same recovery", text, written, err)
		}
	}
}

func TestBuiltInToursHaveEachChore(t *testing.T) {
	var done []string
	for _, file := range []string{"tour-plain.yaml", "tour-secured.yaml"} {
		done = append(done, tour.Itinerary(loadBuiltIn(t, file), 1)...)
	}
	for _, chore := range tour.Chores() {
		if !slices.Contains(done, chore) {
			t.Errorf("no built-in tour has the chore %s", chore)
		}
	}
}
