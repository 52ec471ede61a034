package commands

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/internal/userfile"
	"tribune/scenarios/plan/format"
	"tribune/sim/trace"
)

func TestBadInputStatus(t *testing.T) {
	for _, args := range [][]string{
		{"frob"},
		{"help", "frob"},
		{"run"},
		{"run", "none.yaml"},
		{"run", "-frob", "x"},
		{"run", "-seeds", "5..1", "../../../scenarios/storm.yaml"},
		{"explain", "none.yaml"},
		{"trace"},
		{"trace", "-kind", "frob", "x"},
		{"replay", "none"},
		{"list", t.TempDir()},
		{"mutants", "frob"},
		{"mutants", "-parallel", "0"},
		{"mutants", "-rates", "x"},
		{"mutants", "rate", "-update"},
		{"build", "x"},
		{"clean", "x"},
		{"test", "-seeds", "0"},
		{"test", "-date", "1999-01-01"},
		{"test", "-bench", "."},
		{"test", "-run", "("},
		{"test", "-p", "0"},
		{"test", "test.go"},
		{"triggers", "x"},
		{"kinds", "x"},
		{"trace", "-where", "kind=frob", "x"},
		{"debug"},
		{"debug", "none.yaml"},
		{"debug", t.TempDir()},
		{"debug", "-until", "at>soon", "../../../scenarios/storm.yaml"},
		{"run", "-seeds", "0..3", "../../../scenarios/storm.yaml"},
		{"run", "-seed", "5", "-seeds", "1..3", "../../../scenarios/storm.yaml"},
		{"run", t.TempDir()},
		{"run", "-json", t.TempDir(), "../../../scenarios/storm.yaml"},
		{"run", "-report", "commands.go", "../../../scenarios/storm.yaml"},
		{"run", "-report", "commands.go/x", "../../../scenarios/storm.yaml"},
		{"run", "-duration", "-5s", "../../../scenarios/storm.yaml"},
		{"run", "-parallel", "0", "../../../scenarios/storm.yaml"},
		{"explore", "-parallel", "0", "../../../scenarios/storm.yaml"},
		{"explore", "-for", "-1s", "../../../scenarios/storm.yaml"},
		{"explore", "-report", "commands.go/x", "../../../scenarios/storm.yaml"},
		{"shrink", "-parallel", "-3", "../../../scenarios/storm.yaml"},
		{"shrink", "-o", "none/x.yaml", "../../../scenarios/storm.yaml"},
		{"run", "-json", "../../../scenarios/storm.yaml"},
		{"run", "-json", "none.yml", "../../../scenarios/storm.yaml"},
		{"run", "-junit", "none/v.xml", "../../../scenarios/storm.yaml"},
	} {
		if _, _, got := simctl(args...); got != exitInput {
			t.Errorf("simctl %v: status %d, want %d", args, got, exitInput)
		}
	}
}

func TestOversizedInputIsRefused(t *testing.T) {
	dir := t.TempDir()
	huge := filepath.Join(dir, "huge.json")
	site := filepath.Join(dir, "site.yaml")
	err := errors.Join(
		os.WriteFile(huge, nil, 0o600),
		os.Truncate(huge, userfile.MaxSize+1),
		os.WriteFile(site, []byte("config: {all: huge.json}\n"), 0o600),
	)
	if err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"explain", huge},
		{"explain", "/dev/zero"},
		{"explain", site},
		{"mutants", "rate", "-rates", huge},
	} {
		const want = "is larger than the limit of 128 MiB"
		if _, stderr, got := simctl(args...); got != exitInput || !strings.Contains(stderr, want) {
			t.Errorf("simctl %v: status %d, stderr %q; want %d and %q", args, got, stderr, exitInput, want)
		}
	}
}

func TestInformationalCommandsSucceed(t *testing.T) {
	for _, args := range [][]string{{}, {"-h"}, {"run", "-h"}, {"prove", "--help"}, {"help", "debug"},
		{"list", "../../../scenarios"}, {"explain", "../../../scenarios/storm.yaml"}, {"triggers"}} {
		if _, _, got := simctl(args...); got != exitOK {
			t.Errorf("simctl %v: status %d, want 0", args, got)
		}
	}
}

func TestHelpSpellings(t *testing.T) {
	want := mustRun(t, []string{"run", "-h"})
	for _, args := range [][]string{{"help", "run"}, {"run", "-help"}, {"run", "--help"}, {"run", "x.yaml", "-h"}} {
		if got := mustRun(t, args); got != want || !strings.HasPrefix(got, "Usage: simctl run ") {
			t.Errorf("simctl %v printed\n%s\nwant the usage of run, as from simctl run -h:\n%s", args, got, want)
		}
	}
}

// writeTestTrace writes a trace of three events, and returns the name of its file.
func writeTestTrace(t *testing.T) (name string) {
	t.Helper()
	name = filepath.Join(t.TempDir(), "trace.bin")
	f, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	r := trace.NewRecording(f, 0)
	r.Record(trace.Event{At: time.Second, Node: "s1", Kind: trace.Log, Text: "INFO hello"})
	r.Record(trace.Event{At: 2 * time.Second, Node: "s2", Kind: trace.Log, Text: "INFO not this one"})
	r.Record(trace.Event{At: 2 * time.Second, Node: "s2", Kind: trace.DiskSync, Peer: "/data/raft.wal"})
	if err := errors.Join(r.Flush(), f.Close()); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestTraceFormats(t *testing.T) {
	name := writeTestTrace(t)
	_, stderr, status := simctl("trace", "-node", "zz", name)
	if want := "simctl trace: -node: there is no node \"zz\"; there are s1, s2\n"; stderr != want ||
		status != exitInput {
		t.Errorf("simctl trace -node zz: status %d and %q, want %d and %q", status, stderr, exitInput, want)
	}
	for want, args := range map[string][]string{
		"   1.000000000  s1         log      INFO hello\n": {"trace", "-node", "s1", name},
		`{"at":1000000000,"node":"s1","kind":"log","text":"INFO hello"}` + "\n": {"trace", "-node", "s1", "-json",
			name},
	} {
		if got := mustRun(t, args); got != want {
			t.Errorf("simctl %v printed\n%s\nwant\n%s", args, got, want)
		}
	}
}

func TestKindsListsKeys(t *testing.T) {
	lines := strings.Split(mustRun(t, []string{"kinds"}), "\n")
	for _, want := range []string{"expel", "kill             target", "snapshot-restore target [retries] [interrupt]"} {
		if !slices.Contains(lines, want) {
			t.Errorf("simctl kinds printed %q, want a line %q", lines, want)
		}
	}
}

func TestInterruptedTracePrintsNothing(t *testing.T) {
	name := writeTestTrace(t)
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	var out strings.Builder
	if err := (&Console{Out: &out}).trace(ctx, []string{name}); !errors.Is(err, context.Canceled) ||
		out.String() != "" {
		t.Errorf("trace() = %v with output %q, want context.Canceled and no output", err, out.String())
	}
}

// simctl runs a command in this process, and returns its standard output, standard error and exit status.
func simctl(args ...string) (out, stderr string, status int) {
	var o, e strings.Builder
	status = Run(Console{In: strings.NewReader(""), Out: &o, Err: &e}, args)
	return o.String(), e.String(), status
}

// mustRun returns the output of a command that must succeed.
func mustRun(t *testing.T, args []string) string {
	t.Helper()
	out, stderr, status := simctl(args...)
	if status != exitOK {
		t.Fatalf("simctl %v = status %d, want 0: %s", args, status, stderr)
	}
	return out
}

func TestErrorMessages(t *testing.T) {
	const noMutant = `there is no mutant "blind-cass"; simctl mutants list lists them; did you mean "blind-cas"?`
	const noUnit = "give a duration with a unit, such as 12.5s or 10m"
	const suggestPartition = `, and no scenario of that name; did you mean "partition.yaml"?`
	t.Chdir("../../..")
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"mutants", "blind-cass"}, noMutant},
		{[]string{"mutants", "frob"}, `there is no mutant "frob"; simctl mutants list lists them`},
		{[]string{"run", "-mutant", "blind-cass", "scenarios/storm.yaml"}, noMutant},
		{[]string{"prove", "-mutant", "blind-cass", "scenarios/storm.yaml"}, noMutant},
		{[]string{"explore", "-for", "10", "scenarios/storm.yaml"}, `invalid value "10" for flag -for: ` + noUnit},
		{[]string{"trace", "-from", "5", "x"}, `invalid value "5" for flag -from: ` + noUnit},
		{[]string{"run", "-duration", "5", "scenarios/storm.yaml"}, `invalid value "5" for flag -duration: ` + noUnit},
		{[]string{"run", "-seed", "1..5", "scenarios/storm.yaml"},
			`invalid value "1..5" for flag -seed: give a non-negative integer; -seeds takes a range`},
		{[]string{"run", "-sed", "5", "scenarios/storm.yaml"},
			"flag provided but not defined: -sed (did you mean -seed?)"},
		{[]string{"run", "partitio"}, suggestPartition},
		{[]string{"run", "partition.yml"}, suggestPartition},
		{[]string{"explain", "scenario/partitoin.yml"}, suggestPartition},
		{[]string{"run", "none.yaml"}, "there is no file none.yaml, and no scenario of that name"},
		{[]string{"run", "-seeds", "1..2000000", "scenarios/storm.yaml"},
			`-seeds "1..2000000": give a range of at most a million seeds`},
		{[]string{"run", "-seeds", "5..18446744073709551615", "scenarios/storm.yaml"},
			"give a range of at most a million seeds"},
		{[]string{"explore", "scenarios/storm.yaml", "scenarios/partition.yaml"},
			"the first of 2 files would be explored forever; give -for or -seeds"},
		{[]string{"run", "-duration", "5s", "scenarios/partition.yaml"},
			"scenarios/partition.yaml: within 5s none of its faults fires: partition at 8s; give a longer -duration"},
	} {
		_, text, status := simctl(c.args...)
		if status != exitInput || !strings.HasPrefix(text, "simctl "+c.args[0]+": ") ||
			!strings.HasSuffix(text, c.want+"\n") || strings.Count(text, "\n") != 1 {
			t.Errorf("simctl %v: status %d and\n%s\nwant status %d and one line of the form\nsimctl %s: ...%s",
				c.args, status, text, exitInput, c.args[0], c.want)
		}
	}
}

func TestMistypedCommand(t *testing.T) {
	_, got, status := simctl("exlpore")
	want := "simctl: there is no command \"exlpore\" (did you mean \"explore\"?); simctl -h lists them\n"
	if got != want || status != exitInput {
		t.Errorf("simctl exlpore: status %d and %q, want %d and %q", status, got, exitInput, want)
	}
}

func TestMutantsListShowsMeasurements(t *testing.T) {
	got := mustRun(t, []string{"mutants", "list", "blind-cas"})
	if !strings.Contains(got, "| partition | linearizable | 1 | 1m0s |") {
		t.Errorf("simctl mutants list blind-cas printed\n%s\nwant a row with partition, linearizable, 1 and 1m0s", got)
	}
}

func TestShellDoesNotSelectMutant(t *testing.T) {
	for _, name := range []string{"TRIBUNE_MUTANT", "TRIBUNE_MUTANT_HITS"} {
		t.Setenv(name, "3")
		mustRun(t, []string{"mutants", "list"})
		if value, isSet := os.LookupEnv(name); isSet {
			t.Errorf("simctl mutants passes %s=%s on to its runs, want the variable unset", name, value)
		}
	}
}

func TestSeedRangeUpToMaxUint64(t *testing.T) {
	const largest = math.MaxUint64
	if got, err := seedRange("18446744073709551614..18446744073709551615"); err != nil ||
		!slices.Equal(got, []uint64{largest - 1, largest}) {
		t.Errorf("seedRange() = %d, %v; want the two largest seeds", got, err)
	}
}

// TestUnjoin checks that unjoin flattens nested calls of errors.Join, and keeps an error of fmt.Errorf whole.
func TestUnjoin(t *testing.T) {
	wrapped := fmt.Errorf("%w: of the list: %w", errors.New("x"), fs.ErrPermission)
	got := unjoin(errors.Join(context.Canceled, errors.Join(wrapped, io.EOF)))
	if !slices.Equal(got, []error{context.Canceled, wrapped, io.EOF}) {
		t.Errorf("unjoin() = %q, want the three joined errors in order", got)
	}
}

func TestShrunkScenarioIsPrintedIfItCannotBeWritten(t *testing.T) {
	var out strings.Builder
	if err := (&Console{Out: &out}).writeShrunk("/dev/full", []byte("name: small\n")); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("writeShrunk(/dev/full) = %v, want ENOSPC", err)
	}
	if !strings.Contains(out.String(), "name: small\n") {
		t.Errorf("writeShrunk(/dev/full) printed %q, want the scenario", out.String())
	}
}

func TestShrinkDoesNotOverwrite(t *testing.T) {
	dir := t.TempDir()
	small := filepath.Join(dir, "x-small.yaml")
	for _, name := range []string{filepath.Join(dir, "x.yaml"), small} {
		if err := os.WriteFile(name, []byte("name: x\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	_, text, status := simctl("shrink", filepath.Join(dir, "x.yaml"))
	if want := "simctl shrink: " + small + " already exists; -o " + small + " overwrites it\n"; status != exitInput ||
		text != want {
		t.Errorf("simctl shrink: status %d and %q, want %d and %q", status, text, exitInput, want)
	}
}

func TestFullDiskIsAnError(t *testing.T) {
	name := filepath.Join(t.TempDir(), "trace.bin")
	f, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	r := trace.NewRecording(f, 0)
	for range 1000 { // more than a buffer holds
		r.Record(trace.Event{At: time.Second, Node: "s1", Kind: trace.Log, Text: "INFO hello"})
	}
	if err := errors.Join(r.Flush(), f.Close()); err != nil {
		t.Fatal(err)
	}
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"trace", name}, {"list", "../../../scenarios"},
		{"explain", "../../../scenarios/storm.yaml"}, {"triggers"}, {"kinds"}} {
		if Run(Console{Out: full, Err: io.Discard}, args) == exitOK {
			t.Errorf("simctl %v succeeded on a full disk, want an error", args)
		}
	}
	if err := full.Close(); err != nil {
		t.Fatal(err)
	}
}

func TestExplainEachScenario(t *testing.T) {
	for _, file := range format.BuiltInFiles() {
		s, err := format.LoadBuiltIn(file)
		if err != nil {
			t.Fatalf("LoadBuiltIn(%s) = %v", file, err)
		}
		args := []string{"explain", "-seed", "3", file}
		if s.Upgrades() {
			// An earlier release comes from the git history, which an archive or a shallow clone lacks.
			args = append(args, "-from", "current")
		}
		if _, stderr, got := simctl(args...); got != exitOK {
			t.Errorf("simctl %s = status %d, %q; want status 0", strings.Join(args, " "), got, stderr)
		}
	}
}

func TestLateFaultsWarnOrFail(t *testing.T) {
	const text = "faults:\n  - {kind: kill, target: leader, at: 10s}\n  - {kind: pause, target: s1, at: 20s}\n" +
		"  - {kind: kill, target: here, on: elected, at: 8s, after: 4s}\n"
	file := filepath.Join(t.TempDir(), "x.yaml")
	for _, c := range []struct{ text, duration, wantWarning, wantErr string }{
		{text, "30s", "", ""},
		{text, "11s", "pause at 20s, kill at 12s", ""},
		{text, "10s", "", "none of its faults fires"},
		{"faults: [{kind: kill, target: s1, at: 50s}]\nbranches: [{at: 5s, faults: [{kind: kill, target: s2, at: 1s}]}]\n",
			"20s", "kill at 50s", ""},
		{"storm: true\n", "1s", "", ""},
		{"seeds: 1\n", "1s", "", ""},
	} {
		if err := os.WriteFile(file, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		duration, err := time.ParseDuration(c.duration)
		if err != nil {
			t.Fatal(err)
		}
		all, err := cmdline.Load([]string{file}, duration)
		if c.wantErr != "" {
			if !errors.Is(err, cmdline.ErrInput) || !strings.Contains(err.Error(), c.wantErr) {
				t.Errorf("Load() with duration %s = %v, want cmdline.ErrInput with %q", c.duration, err, c.wantErr)
			}
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		(&Console{Err: &out}).warnLateFaults([]string{file}, all)
		warning := out.String()
		if (warning == "") != (c.wantWarning == "") || !strings.Contains(warning, c.wantWarning) ||
			c.wantWarning != "" && !strings.Contains(warning, file) {
			t.Errorf("warnLateFaults() with duration %s printed %q, want %q with the file name (no output if empty)",
				c.duration, warning, c.wantWarning)
		}
	}
}

func TestReportFileIsTreatedAsItsDir(t *testing.T) {
	dir := t.TempDir()
	for _, command := range []string{"replay", "debug", "trace"} {
		_, want, _ := simctl(command, dir)
		for _, file := range []string{"report.html", "trace.bin", "order.json"} {
			_, got, status := simctl(command, filepath.Join(dir, file))
			if got != want || status != exitInput {
				t.Errorf("simctl %s %s: status %d and %q, want %d and %q as for the directory",
					command, file, status, got, exitInput, want)
			}
		}
	}
}
