package nemesis_test

import (
	"context"
	"log/slog"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"tribune/impl/host"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// appendAndRotate appends to a file every 10 ms, and renames another after each 200 appends. It ignores all errors.
func appendAndRotate(ctx context.Context, h host.Host, _ *slog.Logger) error {
	_, _ = h.FS().Stat("/config")
	time.Sleep(200 * ms)
	var f host.File
	for ; f == nil; time.Sleep(200 * ms) {
		f, _ = h.FS().OpenFile("/log", os.O_CREATE|os.O_WRONLY, 0o600)
	}
	for i := 1; ctx.Err() == nil; i++ {
		_, _ = f.Write([]byte("x"))
		if i%200 == 0 {
			time.Sleep(200 * ms) // beyond the calm after a failed write
			rotate(h)
		}
		time.Sleep(10 * ms)
	}
	return f.Close()
}

func rotate(h host.Host) { _ = h.FS().Rename("/new", "/old") }

// rareCallCases fail each place at its first visit, which comes after the second in which an injection may only watch.
func rareCallCases() map[string]testCase {
	const (
		program = `nemesis_test\.appendAndRotate \(rare_calls_test\.go:\d+\)`
		renamer = `nemesis_test\.rotate \(rare_calls_test\.go:\d+\), from ` + program
	)
	failAny := func(change ...func(*nemesis.Fault)) nemesis.Fault {
		return timed("disk-error", "n1", time.Second, 6*time.Second, append(change, rate(1), operation(nemesis.DiskAny))...)
	}
	all := map[string]testCase{}
	for name, c := range map[string]struct {
		faults    []nemesis.Fault
		op, where string // the call that must fail once
		only      bool   // no other may fail
	}{
		"a rare call":      {[]nemesis.Fault{failAny()}, "rename /new", renamer, false},
		"a call of a file": {[]nemesis.Fault{failAny(file("new"))}, "rename /new", renamer, true},
		"a call of a restart": {
			[]nemesis.Fault{failAny(), timed("kill", "n1", 4*time.Second, 500*ms)}, "stat /config", program, false,
		},
	} {
		check := func(s *fixture) {
			record := s.nemesis.Log()[0]
			want := regexp.MustCompile(`^` + c.op + ` failed on n1 at \d\.\d{3} s, in ` + c.where + `$`)
			got := slices.DeleteFunc(slices.Clone(record.Failed), func(call string) bool { return !want.MatchString(call) })
			if len(got) != 1 || c.only && len(record.Failed) != 1 {
				s.errorf("FaultRecord.Failed = %q, want one match of %s; no other calls: %t", record.Failed, want, c.only)
				return
			}
			if last := record.Failed[len(record.Failed)-1]; !strings.HasPrefix(record.Description(), record.Text+"; "+last) {
				s.errorf("Description() = %q, want the last failed call first, %q", record.Description(), last)
			}
			_, where, _ := strings.Cut(got[0], ", in ")
			names := func(e trace.Event) bool { return e.Kind == trace.DiskFail && strings.HasSuffix(e.Text, ", in "+where) }
			if !slices.ContainsFunc(s.events, names) {
				s.errorf("the trace has no failed disk operation in %s, want one", where)
			}
		}
		all["any operation: "+name] = testCase{faults: c.faults, program: appendAndRotate, check: check}
	}
	return all
}
