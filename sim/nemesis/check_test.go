package nemesis_test

import (
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"tribune/sim/nemesis"
	"tribune/sim/simdisk"
	"tribune/sim/trace"
)

// invalidFault is a fault and the text of the problem that Check finds, which begins with its field and a colon.
// For a problem without a field, want is ": " and the text.
type invalidFault struct {
	want  string
	fault nemesis.Fault
}

func checkInvalid(t *testing.T, tests []invalidFault) {
	t.Helper()
	for _, tt := range tests {
		var problem *nemesis.Problem
		err := topology().Check(tt.fault, time.Minute)
		if !errors.As(err, &problem) || problem.Text != strings.TrimPrefix(tt.want, ": ") ||
			!strings.HasPrefix(tt.want, problem.Field+":") {
			t.Errorf("Check(%+v) = %#v\nwant %s", tt.fault, err, tt.want)
		}
	}
}

func by(d time.Duration) func(*nemesis.Fault) { return func(f *nemesis.Fault) { f.By.Duration = d } }
func rate(r float64) func(*nemesis.Fault)     { return func(f *nemesis.Fault) { f.Rate = r } }

func TestCheckLinks(t *testing.T) {
	link := func(kind, target, with string) nemesis.Fault {
		return nemesis.Fault{Kind: kind, Target: target, With: with}
	}
	linkWithShape := link("partition", "n1", "n2")
	linkWithShape.Shape = "isolate"
	withAndTo := link("partition", "n1", "n2")
	withAndTo.To = "n3"
	checkInvalid(t, []invalidFault{
		{`target: both ends of the link are n1`, link("partition", "n1", "n1")},
		{`with: "majority" is not allowed; an end of a link must be one of random, here, peer, n1, n2, n3, first, ` +
			`rest`,
			link("partition", "n1", "majority")},
		{`with: "peer" needs a trigger (on)`, link("partition", "n1", "peer")},
		{`with: a fault of kind "kill" takes no with`, link("kill", "n1", "n2")},
		{`: a fault of a single link needs target, the other end`, link("partition", "", "n2")},
		{`shape: a partition of a single link takes no shape`, linkWithShape},
		{`to: cannot be combined with 'with': 'with' affects both directions, 'to' only packets from the target`,
			withAndTo},
	})
}

func TestCheckTimesAndAmounts(t *testing.T) {
	late := timed("kill", "n1", time.Minute, 0)
	frequent := timed("kill", "n1", 0, 0)
	frequent.Every.Duration = time.Microsecond
	jittery := timed("kill", "n1", 0, 0)
	jittery.Jitter.Duration = 2 * time.Minute
	checkInvalid(t, []invalidFault{
		{`for: -1s is negative`, timed("kill", "n1", 0, -time.Second)},
		{`at: 1m0s is not before the end of the fault phase, 1m0s`, late},
		{`every: 1µs is too frequent: it must be at least 1ms and at least 1/10000 of the fault phase`, frequent},
		{`jitter: 2m0s is longer than the fault phase, 1m0s`, jittery},
		{`operation: "writes" is not one of sync, read, write, any; did you mean "write"?`,
			timed("disk-error", "n1", 0, 0, rate(1), operation("writes"))},
		{`operation: a fault of kind "disk-full" takes no operation`, timed("disk-full", "n1", 0, 0, operation("write"))},
		{`rate: NaN is not a probability between 0 and 1`, timed("disk-error", "n1", 0, 0, rate(math.NaN()))},
		{`rate: NaN of true time is not between 0.1 and 10; write a drift as +5%, -5% or 200ppm`,
			timed("clock-drift", "n1", 0, 0, rate(math.NaN()))},
		{`by: 1000000h0m0s is a jump of more than 100 years`, timed("clock-jump", "n1", 0, 0, by(1000000*time.Hour))},
		{`by: 2h0m0s is more than 1h0m0s`, timed("slow-link", "n1", 0, 0, by(2*time.Hour))},
		{`by: -1s is negative; only clock-jump allows that`, timed("disk-slow", "n1", 0, 0, by(-time.Second))},
		{`size: no packet has more than 65536 bytes, so none would be lost`, timed("gray", "n1", 0, 0, size(70000))},
		{`size: -1 is negative`, timed("gray", "n1", 0, 0, size(-1))},
		{`size: 2000000 bits exceed the limit of 1000000`, timed("bit-rot", "n1", 0, 0, size(2000000))},
	})
}

func TestCheckTriggeredFaults(t *testing.T) {
	every := func(f *nemesis.Fault) { f.Every.Duration = time.Second }
	checkInvalid(t, []invalidFault{
		{`times: 200000 injections exceed the limit of 10000`, fault("kill", "here", "greets", 0, times(200000))},
		{`on: there is no trigger "greet"; simctl triggers lists them; did you mean "greets"?`,
			fault("kill", "here", "greet", 0)},
		{`target: "here" needs a trigger (on)`, nemesis.Fault{Kind: "kill", Target: "here"}},
		{`target: the trigger "process-start" has no peer`, fault("kill", "peer", "process-start", 0)},
		{`every: not allowed with a trigger; use 'times' to repeat the fault`, fault("kill", "here", "greets", 0, every)},
		{`nth: only a fault with a trigger (on) takes it`, fault("kill", "n1", "", 0, nth(2))},
		{`: a fault on file-sync-before needs file`, fault("kill", "here", "file-sync-before", 0)},
		{`file: "[" is not a valid pattern of file names`, fault("kill", "here", "file-sync-before", 0, file("["))},
		{`file: the trigger "greets" does not take it`, fault("kill", "here", "greets", 0, file("*"))},
		{`line: "(" is not a valid regular expression`, fault("kill", "here", "logged", 0, line("("))},
		{`line: the trigger "greets" does not take it`, fault("kill", "here", "greets", 0, line("x"))},
		{`of: there is no server "n4"; there are n1, n2, n3; did you mean "n1"?`,
			fault("kill", "here", "greets", 0, of("n4"))},
		{`on: fault-begins belongs to no node, so the fault cannot have 'of' or the target "here"`,
			fault("kill", "here", "fault-begins", 0)},
		{`after: -1ms is negative`, fault("kill", "here", "greets", 0, delay(-ms))},
		{`target: there is no server "n5"; there are n1, n2, n3, and first, rest, random, minority, majority ` +
			`and all; did you mean "n1"?`,
			fault("kill", "n5", "greets", 0)},
	})
	for _, f := range []nemesis.Fault{
		fault("kill", "peer", "greets", 0, of("servers")),
		fault("disk-error", "here", "process-start", 0, file("*"), rate(0.5)),
		fault("kill", "random", "fault-ends", 0, line("paused")),
	} {
		if err := topology().Check(f, time.Minute); err != nil {
			t.Errorf("Check(%+v) = %v, want nil", f, err)
		}
	}
}

func TestDiskChangedNeedsCaptureGroup(t *testing.T) {
	for changed, valid := range map[string]bool{"": true, `term (\d+)`: true, `term \d+`: false, `(?:term)`: false} {
		c := topology()
		c.Points = []nemesis.Trigger{{Name: "saved", Disk: nemesis.DiskMatch{Op: "write", Changed: changed}}}
		if err := c.CheckTriggers(); (err == nil) != valid {
			t.Errorf("CheckTriggers() with Changed %q = %v, want valid = %t", changed, err, valid)
		}
	}
}

func TestTriggerWithOptionalFile(t *testing.T) {
	p := nemesis.Trigger{Name: "saved", Takes: "file", Disk: nemesis.DiskMatch{Op: "write", File: "*.log"}}
	for pattern, want := range map[string]bool{"": true, "a.*": true, "b.*": false} {
		write := simdisk.Operation{Op: "write", Name: "a.log"}
		if got := nemesis.NewWatch(p, pattern, "").Operation(write, nil); got != want {
			t.Errorf("Operation(write to a.log) with the pattern %q = %t, want %t", pattern, got, want)
		}
	}
}

func TestCheckPartitions(t *testing.T) {
	checkInvalid(t, []invalidFault{
		{`cuts: "up" is not one of in, out; did you mean "in"?`,
			nemesis.Fault{Kind: "partition", Shape: "one-way", Target: "n1", Cuts: "up"}},
		{`cuts: only a partition of shape "one-way" takes it`,
			nemesis.Fault{Kind: "partition", Shape: "isolate", Target: "n1", Cuts: "in"}},
		{`target: a partition of shape "ring" divides all nodes, and takes no target`,
			nemesis.Fault{Kind: "partition", Shape: "ring", Target: "n1"}},
	})
}

func TestDescriptions(t *testing.T) {
	for want, f := range map[string]nemesis.Fault{
		"when a node greets another: kill -9 of the node on the other side": fault("kill", "peer", "greets", 0),
		"20ms after n1 logs a line (counted), for the 3rd time, from 1s on: kill -9 of n3": fault("kill", "n3", "logged", 0,
			line("counted"), of("n1"), at(time.Second), nth(3), delay(20*ms)),
		"when the first live node has written to a file count: power failure of that node": fault("power", "here",
			"file-write-after", 0, file("count"), of("first")),
		"when another fault begins (n1): n2 is paused": fault("pause", "n2",
			"fault-begins", 0, line("n1")),
	} {
		s := topology().Draw([]nemesis.Fault{f}, 1, time.Minute)[0]
		if got := topology().When(s) + ": " + topology().Describe(s, s.Hits); got != want {
			t.Errorf("When and Describe of %+v = %q, want %q", f, got, want)
		}
	}
}

func TestHowLong(t *testing.T) {
	// Leading and trailing spaces only make the keys distinct.
	for want, f := range map[string]nemesis.Fault{
		"for 10s":                             timed("pause", "n1", time.Second, 10*time.Second),
		"until the fault phase ends at 1m0s":  timed("pause", "n1", time.Second, 0),
		"until the fault phase ends at 1m0s ": timed("pause", "n1", time.Second, 500*time.Second),
		" until the fault phase ends at 1m0s": timed("pause", "n1", time.Second, math.MaxInt64),
		"started again at once":               timed("kill", "n1", time.Second, 0),
		"":                                    timed("reset", "n1", time.Second, 0),
	} {
		s := topology().Draw([]nemesis.Fault{f}, 1, time.Minute)[0]
		if got := topology().HowLong(s, time.Minute); got != strings.TrimSpace(want) {
			t.Errorf("HowLong(%s for %v) = %q, want %q", f.Kind, f.For, got, strings.TrimSpace(want))
		}
	}
}

func TestWatchWithEqualExpressionsFindsPeer(t *testing.T) {
	const expr = `hello (?P<peer>\S+)`
	trigger := nemesis.Trigger{Name: "hello", Takes: "line", Event: nemesis.EventMatch{Kind: trace.Log, Text: expr}}
	peer, hit := nemesis.NewWatch(trigger, "", expr).Event(trace.Event{Node: "n1", Kind: trace.Log, Text: "hello n2"})
	if peer != "n2" || !hit {
		t.Errorf("Event(hello n2) = %q, %t; want n2, true", peer, hit)
	}
}
