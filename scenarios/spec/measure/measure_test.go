package measure_test

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"tribune/scenarios/spec/measure"
)

var update = flag.Bool("update", false, "rewrite the table in docs/reference/measures.md")

func TestPageIsCurrent(t *testing.T) {
	const (
		file   = "../../../docs/reference/measures.md"
		header = "| measure | meaning | unit | by zone | needs |\n|---|---|---|---|---|\n"
	)
	table := header
	for _, d := range measure.Table() {
		byZone := "no"
		if d.ByZone {
			byZone = "yes"
		}
		table += fmt.Sprintf("| `%s` | %s | %s | %s | %s |\n", d.Name, d.Meaning, d.Unit, byZone, d.Needs)
	}
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if *update {
		page = regexp.MustCompile(regexp.QuoteMeta(header)+`(\|.*\n)*`).ReplaceAllLiteral(page, []byte(table))
		if err := os.WriteFile(file, page, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if !strings.Contains(string(page), table+"\n") {
		t.Error("the table in docs/reference/measures.md differs from Table(); run make docs")
	}
}

func TestParseLimit(t *testing.T) {
	for _, test := range []struct{ key, value, want string }{
		{"write_outage", "30s", "write_outage 30"},
		{"write-latency  in east", "250 MS", "write_latency in east 0.25"},
		{"detection", "0", "detection 0"},
		{"false_failures", "0", "false_failures 0"},
		{"coordinate_error", "25 %", "coordinate_error 0.25"},
		{"events_missed", "0.01", "events_missed 0.01"},
		{"traffic", "1.5 kB/s", "traffic 1500"},
		{"traffic", "2KiB", "traffic 2048"},
	} {
		limit, err := measure.ParseLimit(test.key, test.value)
		if got := fmt.Sprint(limit.Key(), " ", limit.Max); got != test.want || err != nil {
			t.Errorf("ParseLimit(%q, %q) = %s, %v; want %s", test.key, test.value, got, err, test.want)
		}
	}
}

func TestParseLimitErrors(t *testing.T) {
	for _, test := range []struct{ key, value, want string }{
		{"write_outge", "1s", `did you mean "write_outage"`},
		{"write_outage", "30", "with its unit"},
		{"write_outage", "-1s", "with its unit"},
		{"write_outage", "", "with its unit"},
		{"detection in east", "1s", "only for the whole site"},
		{"false_failures", "1.5", "whole number"},
		{"false_failures", "5%", "whole number"},
		{"coordinate_error", "20", "percentage"},
		{"traffic", "NaN", "bytes a second"},
		{"traffic", "1Mbit", "bytes a second"},
	} {
		if _, err := measure.ParseLimit(test.key, test.value); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("ParseLimit(%q, %q) = %v, want an error with %q", test.key, test.value, err, test.want)
		}
	}
}

func FuzzParseLimit(f *testing.F) {
	f.Add("dns_dead in east", "3s")
	f.Add("traffic", "1.5kB/s")
	f.Add("events_missed", "1%")
	f.Fuzz(func(t *testing.T, key, value string) {
		if limit, err := measure.ParseLimit(key, value); err == nil && !(limit.Max >= 0) {
			t.Errorf("ParseLimit(%q, %q) = %v, want an error or at least 0", key, value, limit.Max)
		}
	})
}

func TestLines(t *testing.T) {
	results := measure.Results{Zones: []string{"east", "west"}, Values: []measure.Value{
		{Name: measure.WriteOutage, Amount: 12.123, At: time.Minute, Node: "a1"},
		{Name: measure.WriteOutage, Zone: "west", Amount: 120.4, AtLeast: true},
		{Name: measure.CoordinateError, Amount: 0.07, Detail: 0.00004},
		{Name: measure.FalseFailures},
	}}
	want := `                  site    east  west
write_outage      12.1 s        ≥ 120 s  longest: a1 at 60.0 s
coordinate_error  7 %                    median; absolute 0.04 ms
false_failures    0`
	if got := strings.Join(results.Lines(), "\n"); got != want {
		t.Errorf("Lines() =\n%s\nwant\n%s", got, want)
	}
}

func TestMeasuresOfMembersNameTheirDatacenter(t *testing.T) {
	const key = "detection in dc1"
	if limit, err := measure.ParseLimit(key, "5s"); err != nil || limit.Zone != "" || limit.Key() != key {
		t.Errorf("ParseLimit(%q) = %+v, %v; want a limit with that key and without a zone", key, limit, err)
	}
	r := measure.Results{OfFirstDatacenter: true, Values: []measure.Value{{Name: measure.RemoteOutage}, {Name: measure.Detection}}}
	if lines := r.Lines(); strings.Contains(lines[0], "dc1") || !strings.HasPrefix(lines[1], key) {
		t.Errorf("Lines() = %q, want dc1 only after detection", lines)
	}
}
