package rtt

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/netmodel"
	"tribune/sim/casefile"
)

var zones = []string{"east", "north", "west"}

// spellings are tables with the same times.
var spellings = map[string]string{
	"plain":            "ms,east,north,west\neast,0,1.5,20\nnorth,1.5,0,7\nwest,20,7,0\n",
	"decimal commas":   "\ufeffsep=;\r\n;East;North;West\r\nEast;;1,500;20\r\nNorth;1,5;;7\r\n;;;\r\n",
	"quoted commas":    ",east,north,west\neast,-,\"1,5\",20\nnorth,,-,7",
	"lower triangle":   "\teast\tnorth\nnorth\t1.5\nwest\t20\t7\n",
	"upper triangle":   "\tnorth\twest\neast\t1.5\t20\nnorth\t\t7\n",
	"units in cells":   "x,north,west\neast,1500 µs,0.02s\nnorth,,7 MS\n",
	"unit in corner":   "s,north,west\neast,0.0015,2e-2\nnorth,,.007\n",
	"unit in headings": "zone,north (us),west (us)\neast,1500,20000\nnorth,,7000\n",
	"unit in title":    "RTT in µs\n;north;west\neast;1500;20000\nnorth;;7000\n",
	"title and note":   "Bob's pings in us-east, west, north\n\n,,north,west\n,east,1.5,20\n,north,,7\nevery 10 seconds\n",
	"further zone":     ",south,west,north\nsouth,1,2,3\nnorth,3,7,\neast,4,20,1.5\n",
	"two directions":   ",east,north,west\neast,,1,20\nnorth,2,,7\n",
	"aligned":          "      east north west\neast  0    1.5   20\nnorth 1.5  0     7\n",
	"bold names":       "| RTT (ms) | `north` | west |\n|---|:-:|:-:|\n| **East** | 1.5 | 20 |\n| **North** | | 7 |\n",
	"plural in corner": "Zone(s),north,west\neast,1.5,20\nnorth,,7\n",
	"plural in title":  "Latency between region(s)\n,north,west\neast,1.5,20\nnorth,,7\n",
	"further zone us":  ",us,north,west\nus,1,2,3\neast,9,1.5,20\nnorth,9,,7\n",
	"further zone sec": ",sec,aws_us,north,west\neast,9,9,1.5,20\nnorth,9,9,,7\n",
	"other quantities": "Duration (seconds),60\nms,north,west,Uptime (s)\neast,1.5,20,9\nnorth,,7,9\n",
	"country column":   "ms,,north,west\nus,east,1.5,20\nus,north,,7\n",
	"unit after a dot": "Mean of 3 days. Latency in microseconds (every 10 s)\n,north,west\neast,1500,20000\nnorth,,7000\n",
	"unit of an RTT":   "rtt_us,north,west\neast,1500,20000\nnorth,,7000\n",
	"wide brackets":    "RTT（us）,north,west\neast,1500,20000\nnorth,,7000\n",
	"aligned title":    "Ping times in s\nnorth west\neast 0.0015 0.02\nnorth - 0.007\n",
	"all cells clear":  "Regions (us),north,west\neast,1.5ms,20ms\nnorth,,7ms\n",
	"Markdown":         "| ms | north | west |\n|---|---|---|\n| east | 1.5 | 20 |\n| north | | 7 |\n",
}

func TestParseCSV(t *testing.T) {
	const want = `{"east":{"north":"1.5ms","west":"20ms"},"north":{"west":"7ms"}}`
	for name, text := range spellings {
		if m, err := ParseCSV([]byte(text), zones); err != nil || m.Inline() != want {
			t.Errorf("%s: ParseCSV(%q) = %s, %v; want %s", name, text, m.Inline(), err, want)
		}
	}
}

func TestParseCSVNamesTheCause(t *testing.T) {
	const header = ",north,west\n"
	for text, want := range map[string]string{
		"":                       "found no table",
		"PK\x03\x04\x00":         "save the table as CSV",
		"RTT in \xb5s\n":         "as CSV in UTF-8", // Windows-1252
		header + "east,1,2\n":    "between the zones north and west",
		header + "east,1,5,20\n": "line 2: it has 4 cells, but the header has 3",
		",east,north,west\neats,1,2,3\nnorth,2,1,4\nwest,3,4,1":       "no time from east to east",
		header + "east,fast,2\n":                                      `line 2: east to north: "fast" is not a time`,
		header + "east,-1,2\n":                                        `"-1" is not a time`,
		header + "east,1e30,2\n":                                      "is more than 1m0s",
		header + "east,\"1,200\",2\n":                                 "decimals or thousands",
		header + "east,1,2\neast,3,2\n":                               "line 3: east to north: it is given twice",
		",north (ms),west (µs)\neast,1,2\n":                           "second unit",
		",north (ms),west (s)\neast,1,2\n":                            `"west (s)" names a second unit`,
		",north (us),west (eu)\neast,1,2\n":                           `line 1: "north (us)" may name a unit`,
		"Time(s)" + header + "east,1,2\n":                             `"Time(s)" may name a unit`,
		"Regions (us)" + header + "east,1,2\n":                        `"Regions (us)" may name a unit`,
		"Our zones in us\n" + header + "east,1,2\n":                   `"Our zones in us" may name a unit`,
		"Measured by the SEC team\n" + header + "east,1,2\n":          `"Measured by the SEC team" may name a unit`,
		header + "east,1,2\nTimeouts are in seconds\n":                `line 3: "Timeouts are in seconds" may name a unit`,
		"to\tOslo (NO) north\tCork (IE) west\nRiga (LV) east\t1\t2\n": `line 1 has the headings "Oslo (NO) north", "Cork (IE) west", "to"`,
		"RTT in µs,2024\n" + header + "east,1,2\n":                    `"RTT in µs" may name a unit`,
		"delay=µs" + header + "east,1,2\n":                            `"delay=µs" may name a unit`,
		header + "1. east,1,2\n2. north,,3\n":                         `the lines with times begin with "1. east", "2. north"`,
		",north,wset\neast,1,2\nnorth,,3\n":                           `"wset"`,
		"from,to,ms\neast,west,1\n":                                   `"from", "to", "ms"`,
		"\n<html>\n":                                                  `line 2 is "<html>"`,
	} {
		if _, err := ParseCSV([]byte(text), zones); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("ParseCSV(%q) = %v, want an error with %q", text, err, want)
		}
	}
}

func TestNamesOfZonesAreNoUnits(t *testing.T) {
	for _, name := range []string{"us", "s", "ns", "sec", "seconds", "east_us"} {
		for _, form := range []string{",Z,eu\nZ,1,80\neu,80,1", "Z eu\nZ 1 80\neu 80 1", "\tZ\teu\nZ\t\t80"} {
			text := strings.ReplaceAll(form, "Z", name)
			m, err := ParseCSV([]byte(text), []string{name, "eu"})
			if got := m.Between(name, "eu"); err != nil || got != 80*time.Millisecond {
				t.Errorf("ParseCSV(%q) has %v, %v; want 80ms", text, got, err)
			}
		}
	}
	const text = "Latency us,eu and others\n,us,eu\nus,,80"
	if m, err := ParseCSV([]byte(text), []string{"us", "eu"}); err == nil {
		t.Errorf("ParseCSV(%q) = %s, want an error: us may be the zone or the unit", text, m.Inline())
	}
}

// FuzzParseCSV checks that each accepted table is complete, and survives its way through a report.
func FuzzParseCSV(f *testing.F) {
	for _, text := range spellings {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := ParseCSV(data, zones)
		if err != nil {
			return
		}
		if again, err := ParseInline(m.Inline(), zones); err != nil || again.Inline() != m.Inline() {
			t.Errorf("ParseInline(%s) = %s, %v; want the same times", m.Inline(), again.Inline(), err)
		}
	})
}

func TestDataSets(t *testing.T) {
	regions := []string{"ca-central-1", "af-south-1"}
	for _, name := range []string{"aws", "geo:AWS"} {
		m, err := Read(casefile.ToJSON(name), "", regions)
		if got := m.Between(regions[0], regions[1]); err != nil || (got-224*time.Millisecond).Abs() > 3*time.Millisecond {
			t.Errorf("Read(%s, %q) has %v, %v; want about 224ms", name, regions, got, err)
		}
	}
	if m, err := Read(`"seattle"`, "", zones); err != nil || len(m) != 3 {
		t.Errorf("Read(seattle) = %v, %v; want three pairs", m, err)
	}
}

func TestModelHasMedianOfHalfTheRoundTrip(t *testing.T) {
	model := Model{
		Model:  netmodel.LAN(),
		Matrix: Matrix{{"east", "west"}: 20 * time.Millisecond, {"east", "east"}: 100 * time.Microsecond},
		ZoneOf: func(host string) string { return host },
	}
	for ends, want := range map[[2]string]time.Duration{
		{"west", "east"}: 10 * time.Millisecond,
		{"east", "east"}: 50 * time.Microsecond,
		{"west", "west"}: 250 * time.Microsecond,
	} {
		r := rand.New(rand.NewPCG(1, 2))
		draws := make([]time.Duration, 10_000)
		for i := range draws {
			draws[i] = model.Link(ends[0], ends[1]).Latency.Draw(r)
		}
		slices.Sort(draws)
		if got := draws[len(draws)/2]; (got - want).Abs() > want/30 {
			t.Errorf("Link(%q) has a median latency of %v, want %v", ends, got, want)
		}
	}
}
