package bench_test

import (
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

// BenchmarkTestCommand measures simctl test on the suite of hashicorp/raft, once it is built: Start runs one trivial
// test, and Seed all tests under one seed. Real runs them as go test does, in a network namespace with loopback alone.
func BenchmarkTestCommand(b *testing.B) {
	const raft, suites = "github.com/hashicorp/raft", "../examples/suites"
	run := func(b *testing.B, dir string, args ...string) {
		cmd := exec.CommandContext(b.Context(), args[0], args[1:]...)
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		testsFailed := args[0] != "go" && cmd.ProcessState.ExitCode() == 1 // some of raft's are flaky
		if err != nil && !testsFailed {
			b.Fatalf("%q: %v\n%s", args, err, out)
		}
	}
	measure := func(b *testing.B, args ...string) {
		begin := cpuTime(b, syscall.RUSAGE_CHILDREN)
		for b.Loop() {
			run(b, suites, args...)
		}
		b.ReportMetric(b.Elapsed().Seconds()/float64(b.N), "s/op")
		b.ReportMetric((cpuTime(b, syscall.RUSAGE_CHILDREN)-begin).Seconds()/float64(b.N), "cpu-s/op")
		b.ReportMetric(0, "ns/op")
	}
	simctl := filepath.Join(b.TempDir(), "simctl")
	start := []string{simctl, "test", "-seeds", "1", "-run", "^TestMin$", raft}
	run(b, "..", "go", "build", "-o", simctl, "./cmd/simctl")
	run(b, suites, start...)
	b.Run("Start", func(b *testing.B) { measure(b, start...) })
	b.Run("Seed", func(b *testing.B) {
		measure(b, simctl, "test", "-strict=false", "-seeds", "1", "-date", "2027-01-01", raft)
	})
	b.Run("Real", func(b *testing.B) {
		isolated := []string{"unshare", "-rn", "sh", "-c", `ip link set lo up && exec "$0"`}
		if out, err := exec.Command(isolated[0], append(isolated[1:], "true")...).CombinedOutput(); err != nil {
			b.Skipf("no network namespace: %v: %s", err, out)
		}
		binary := filepath.Join(b.TempDir(), "raft.test")
		run(b, suites, "go", "test", "-c", "-o", binary, raft)
		measure(b, append(isolated, binary)...)
	})
}
