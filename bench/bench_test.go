// Package bench_test measures the speed of the simulated world: virtual seconds per real second,
// and events of the world's event queue per real second, on one core. README.md has the results.
package bench_test

import (
	"flag"
	"fmt"
	"io"
	"os"
	"strconv"
	"syscall"
	"testing"
	"time"

	"tribune/scenarios/plan/format"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/sim/launch"
	"tribune/sim/runs/snapshots"
)

func TestMain(m *testing.M) {
	launch.ChildMain(runner.Children())
	flag.Parse()
	if flag.Lookup("test.bench").Value.String() != "" { // build the deterministic runtime only for benchmarks
		launch.Ensure("tribune/bench", true)
	}
	os.Exit(m.Run())
}

// benchmark runs a scenario without faults and reports the speed of the simulation, without the
// checks.
func benchmark(b *testing.B, text string) {
	order := runner.Order{Scenario: parse(b, text), Unchecked: true}
	var virtual time.Duration
	var events, transferred, peak uint64
	begin := cpuTime(b, syscall.RUSAGE_CHILDREN)
	for b.Loop() {
		order.Seed++
		r, err := runner.Run(b.Context(), "", order, launch.Perturb{}, runner.Listener{})
		if err != nil {
			b.Fatal(err)
		}
		virtual += r.Virtual
		events += r.Events
		transferred += r.Carried
		peak = max(peak, r.PeakMemory)
	}
	used := cpuTime(b, syscall.RUSAGE_CHILDREN) - begin
	b.ReportMetric(virtual.Seconds()/b.Elapsed().Seconds(), "virtual-s/s")
	b.ReportMetric(virtual.Seconds()/used.Seconds(), "virtual-s/cpu-s")
	b.ReportMetric(float64(events)/b.Elapsed().Seconds(), "events/s")
	b.ReportMetric(float64(used.Microseconds())/float64(events), "cpu-µs/event")
	b.ReportMetric(float64(used.Milliseconds())/(float64(transferred)/1e6), "cpu-ms/MB")
	b.ReportMetric(float64(peak)/(1<<20), "peak-MiB")
	b.ReportMetric(0, "ns/op")
}

func parse(b *testing.B, text string) spec.Scenario {
	s, err := format.Parse("bench.yaml", []byte(text))
	if err != nil {
		b.Fatal(err)
	}
	return *s
}

// cpuTime returns the processor time used so far, in user and kernel mode, by this process
// (syscall.RUSAGE_SELF) or by completed runs (RUSAGE_CHILDREN). Other load on the machine affects
// it less than real time.
func cpuTime(b *testing.B, who int) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(who, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// BenchmarkFiveIdleServers runs a cluster of five servers with almost no requests.
func BenchmarkFiveIdleServers(b *testing.B) {
	benchmark(b, "topology: {clients: 1}\nworkload: {rate: 0.01}\nduration: 120s\n")
}

// BenchmarkFiveLoadedServers runs a cluster of five servers, with five clients and fifty operations
// per second in total.
func BenchmarkFiveLoadedServers(b *testing.B) {
	benchmark(b, "topology: {clients: 5}\nworkload: {rate: 50}\nduration: 60s\n")
}

// BenchmarkAgents runs three servers with client agents, which have services and health checks, for a
// minute plus the recovery phase.
func BenchmarkAgents(b *testing.B) {
	for _, n := range []int{50, 100, 200, 400, 1000} {
		b.Run(strconv.Itoa(n), func(b *testing.B) {
			benchmark(b, fmt.Sprintf("topology: {servers: 3, agents: %d, clients: 3}\nduration: 60s\n", n))
		})
	}
}

// BenchmarkLargeSite runs the largest site that comes with simctl, with its checks and measures.
func BenchmarkLargeSite(b *testing.B) {
	text, err := os.ReadFile("../scenarios/builtin/sites/site-300-agents.yaml")
	if err != nil {
		b.Fatal(err)
	}
	benchmarkChecked(b, string(text), false)
}

// BenchmarkPlain compares the processor time of the scenario of BenchmarkFiveLoadedServers with clients that use the
// simulated network directly, and with clients that use package net.
func BenchmarkPlain(b *testing.B) {
	seed := 0
	direct := runner.Order{
		Scenario: parse(b, "topology: {clients: 5}\nworkload: {rate: 50}\nduration: 60s\n"), Unchecked: true,
	}
	plain := direct
	plain.Scenario.Plain = true
	run := func(o runner.Order, seed int) time.Duration {
		o.Seed = uint64(seed)
		begin := cpuTime(b, syscall.RUSAGE_CHILDREN)
		if _, err := runner.Run(b.Context(), "", o, launch.Perturb{}, runner.Listener{}); err != nil {
			b.Fatal(err)
		}
		return cpuTime(b, syscall.RUSAGE_CHILDREN) - begin
	}
	var directTime, plainTime time.Duration
	for b.Loop() {
		seed++
		directTime += run(direct, seed)
		plainTime += run(plain, seed)
	}
	b.ReportMetric(directTime.Seconds()/float64(b.N), "direct-cpu-s/op")
	b.ReportMetric(plainTime.Seconds()/float64(b.N), "plain-cpu-s/op")
	b.ReportMetric(100*(plainTime.Seconds()/directTime.Seconds()-1), "%-more")
	b.ReportMetric(0, "ns/op")
}

// BenchmarkHourUnderLoad shows the memory use of a virtual hour.
func BenchmarkHourUnderLoad(b *testing.B) {
	benchmark(b, "topology: {clients: 5}\nworkload: {rate: 50}\nduration: 1h\n")
}

// BenchmarkSchedules compares the scheduling strategies over four seeds: their speed, and how many distinct
// pairs of turns and sequences of four turns they produce.
func BenchmarkSchedules(b *testing.B) {
	const seeds = 4
	for _, schedule := range []string{"shuffle", "walk", "pct:3"} {
		b.Run(schedule, func(b *testing.B) {
			s := parse(b, "topology: {clients: 5}\nworkload: {rate: 50}\nduration: 10s\n")
			var err error
			if s.Schedule, err = spec.ParseSchedule(schedule); err != nil {
				b.Fatal(err)
			}
			var pairs, sequences spec.Features
			var virtual time.Duration
			var turns uint64
			newInLastRun := 0
			for b.Loop() {
				pairs = nil
				sequences = nil
				virtual = 0
				turns = 0
				for seed := range uint64(seeds) {
					r, err := runner.Run(b.Context(), "", runner.Order{Scenario: s, Seed: seed, Unchecked: true},
						launch.Perturb{}, runner.Listener{})
					if err != nil {
						b.Fatal(err)
					}
					pairs, _ = pairs.Join(r.Figures.Turns.Pairs)
					sequences, newInLastRun = sequences.Join(r.Figures.Turns.Windows)
					virtual += r.Virtual
					turns += r.Figures.Turns.Count
				}
			}
			b.ReportMetric(float64(b.N)*virtual.Seconds()/b.Elapsed().Seconds(), "virtual-s/s")
			b.ReportMetric(float64(turns)/virtual.Seconds(), "turns/virtual-s")
			b.ReportMetric(pairs.Estimate(), "pairs")
			b.ReportMetric(sequences.Estimate(), "four-turn-sequences")
			b.ReportMetric(float64(newInLastRun), "new-in-last-run")
			b.ReportMetric(0, "ns/op")
		})
	}
}

// BenchmarkLoaded runs a cluster of five servers, with ten clients and fifty operations per second
// in total. Like simctl run, it sends the whole trace to the parent and runs the checks.
func BenchmarkLoaded(b *testing.B) {
	benchmarkChecked(b, "topology: {servers: 5, clients: 10}\nworkload: {rate: 50}\nduration: 60s\n", true)
}

// BenchmarkStorm runs a storm of a minute with its recovery and its checks, like simctl explore.
// Each iteration uses the next seed. Storms differ widely, so compare only equal numbers of
// iterations (-benchtime 20x).
func BenchmarkStorm(b *testing.B) { benchmarkChecked(b, "storm: true\nduration: 60s\n", false) }

// benchmarkChecked runs a scenario with its checks, and reports the total processor time of the run and the
// checks.
func benchmarkChecked(b *testing.B, text string, traced bool) {
	order := runner.Order{Scenario: parse(b, text), Trace: traced}
	var virtual time.Duration
	totalCPU := func() time.Duration { return cpuTime(b, syscall.RUSAGE_CHILDREN) + cpuTime(b, syscall.RUSAGE_SELF) }
	begin := totalCPU()
	for b.Loop() {
		order.Seed++
		r, err := runner.Run(b.Context(), "", order, launch.Perturb{}, runner.Listener{Trace: io.Discard})
		if err != nil {
			b.Fatal(err)
		}
		virtual += r.Virtual
	}
	used := totalCPU() - begin
	b.ReportMetric(used.Seconds()/float64(b.N), "cpu-s/op")
	b.ReportMetric(virtual.Seconds()/float64(b.N), "virtual-s/op")
	b.ReportMetric(virtual.Seconds()/used.Seconds(), "virtual-s/cpu-s")
}

// BenchmarkStart measures the start of a run's process and of a world with five servers and ten
// clients. It includes a snapshot of the world after its first event, and the end of the process.
func BenchmarkStart(b *testing.B) {
	order := runner.Order{Scenario: parse(b, "topology: {servers: 5, clients: 10}\nduration: 1s\n")}
	begin := cpuTime(b, syscall.RUSAGE_CHILDREN)
	for b.Loop() {
		order.Seed++
		state, err := runner.LookAt(b.Context(), "", order, snapshots.Stop{}, nil)
		if err != nil {
			b.Fatal(err)
		}
		if state.Events == 0 || state.At > time.Millisecond {
			b.Fatalf("LookAt stopped at %v after %d events, want at most 1ms and at least one event", state.At, state.Events)
		}
	}
	used := cpuTime(b, syscall.RUSAGE_CHILDREN) - begin
	b.ReportMetric(float64(used.Milliseconds())/float64(b.N), "cpu-ms/op")
}
