package commands

import (
	"strings"
	"testing"
)

func TestFindingsFailATestByDefault(t *testing.T) {
	for args, want := range map[string]bool{"": true, "-strict": true, "-strict=false": false} {
		o, err := parseTestOptions(strings.Fields(args), nil)
		if err != nil || o.Strict != want {
			t.Errorf("simctl test %s: Strict = %t, error %v; want %t", args, o.Strict, err, want)
		}
		if len(o.Flags) > 0 {
			t.Errorf("simctl test %s: Flags = %q, want none, so that a printed command repeats a finding", args, o.Flags)
		}
	}
}

func TestFlagsOfGoTest(t *testing.T) {
	for _, c := range []struct{ args, goFlags, binary, build, err string }{
		{},
		{args: "-parallel 2 -args -x", binary: "-test.parallel=2 -x"},
		{goFlags: "-short -mod=mod --test.count=2", binary: "-test.short=true -test.count=2"},
		{args: "-short=false", goFlags: "-short", binary: "-test.short=false"},
		{args: "-trimpath -buildvcs=auto .", build: "-buildvcs=auto -trimpath=true"},
		{goFlags: "-buildvcs", build: "-buildvcs=true"},
		{goFlags: "-buildvcs=auto"},
		{args: "-buildvcs=false", goFlags: "-buildvcs=true", build: "-buildvcs=false"},
		{goFlags: "-count=x", err: "-count=x in GOFLAGS"},
		{args: "-shuffle yes", err: "give on, off or a number"},
		{args: "-exec sudo", err: "does not have the flag -exec of go test"},
		{args: ". -test.short --test.count 2 .", binary: "-test.short=true -test.count=2"},
		{args: "-cpu 1,0", err: "give numbers from 1"},
		{args: "-covermode all", err: "give set, count or atomic"},
		{args: "-race", goFlags: "-covermode=set", err: "must be atomic"},
		{args: "-cpuprofile x", err: "does not work in the simulation"},
		{args: "-update", err: "after -args"},
	} {
		o, err := parseTestOptions(strings.Fields(c.args), strings.Fields(c.goFlags))
		if (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) ||
			strings.Join(o.Args, " ") != c.binary || strings.Join(o.BuildFlags, " ") != c.build {
			t.Errorf("GOFLAGS=%q simctl test %s: arguments %q, build flags %q, error %v; want %q, %q, %q",
				c.goFlags, c.args, o.Args, o.BuildFlags, err, c.binary, c.build, c.err)
		}
	}
}
