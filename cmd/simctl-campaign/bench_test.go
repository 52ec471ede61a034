package main

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// cpuTime returns the CPU time of a process that has exited, including the children that it waited for.
func (p *process) cpuTime() time.Duration {
	return p.cmd.ProcessState.UserTime() + p.cmd.ProcessState.SystemTime()
}

// BenchmarkCoordination runs cases that take no time, on one worker with 64 parallel runs. The central CPU time
// is that of the coordinator and all NATS servers. Give a fixed number of cases: -benchtime 20000x.
func BenchmarkCoordination(b *testing.B) {
	for _, setup := range []string{"embedded", "cluster"} {
		b.Run(setup, func(b *testing.B) {
			f := fake{b.TempDir()}
			f.set("passing", "")
			options := fmt.Sprint("-parallel 0 -cases ", b.N)
			var servers map[string]*process
			var urls string
			if setup == "cluster" {
				servers, urls = startCluster(b)
				options += " -url " + urls
			}
			coordinator := f.start(b, "a", options)
			if url := coordinator.await(`NATS at (\S+)`); urls == "" {
				urls = url
			}
			b.ResetTimer()
			w := f.start(b, "a", "-join -parallel 64 -url "+urls)
			coordinator.await("0 findings\n  report")
			b.StopTimer()
			coordinator.wantExit(exitOK, "")
			w.wantExit(exitOK, "")
			central := coordinator.cpuTime()
			for _, s := range servers {
				s.kill()
				central += s.cpuTime()
			}
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "cases/s")
			b.ReportMetric(float64(central.Microseconds())/float64(b.N), "central-cpu-µs/case")
			b.ReportMetric(float64(w.cpuTime().Microseconds())/float64(b.N), "worker-cpu-µs/case")
		})
	}
}

// BenchmarkAgainstExplore runs b.N cases with simctl explore and with simctl campaign, both at once so that they run
// under the same load. This scenario varies only in its seed, so both commands run equally long cases on average.
func BenchmarkAgainstExplore(b *testing.B) {
	const scenario = "encryption-rollout"
	dir := b.TempDir()
	simctl := filepath.Join(dir, "simctl")
	for _, args := range [][]string{
		{"run", "-C", "../..", "./cmd/simctl", "build", "-o", simctl},
		{"build", "-o", dir},
	} {
		if out, err := exec.Command("go", args...).CombinedOutput(); err != nil {
			b.Fatalf("go %v: %v\n%s", args, err, out)
		}
	}
	b.Run(scenario, func(b *testing.B) {
		start := func(args ...string) *process {
			cmd := exec.Command(simctl, append(args, "-parallel", "1", scenario)...)
			cmd.Dir = b.TempDir()
			return startProcess(b, cmd)
		}
		explore, campaign := start("explore", "-seeds", fmt.Sprint("1..", b.N)), start("campaign", "-cases", fmt.Sprint(b.N))
		var exploreTime, campaignTime time.Duration
		for exploreTime == 0 || campaignTime == 0 {
			time.Sleep(10 * time.Millisecond)
			if exploreTime == 0 && explore.exited() {
				exploreTime = b.Elapsed()
			}
			if campaignTime == 0 && campaign.exited() {
				campaignTime = b.Elapsed()
			}
		}
		explore.wantExit(exitOK, "only the seed")
		campaign.wantExit(exitOK, "")
		b.ReportMetric(explore.cpuTime().Seconds()/float64(b.N), "explore-cpu-s/case")
		b.ReportMetric(campaign.cpuTime().Seconds()/explore.cpuTime().Seconds(), "cpu-ratio")
		b.ReportMetric(campaignTime.Seconds()/exploreTime.Seconds(), "time-ratio")
	})
}
