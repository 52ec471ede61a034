//go:build linux

package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/internal/testenv"
)

// syntheticStudy returns a study in which Tribune alone has a result for each selected measurement.
func syntheticStudy(part string) *study {
	ours := fakeSystem{label: base}
	s := &study{
		options:  options{part: part, rounds: 1},
		systems:  []system{ours},
		versions: []string{"Tribune v0.1.2"},
		results:  results{},
	}
	values := map[metric]float64{throughput: 1234, cpuTime: .2, longestOutage: 5}
	for _, op := range slices.Concat(s.selectedOperations(), s.selectedPathNames(setups()), s.selectedSiteLoads(), s.selectedDisruptions()) {
		s.results.add(ours, pathServers, op, values)
	}
	for _, op := range s.selectedRecoveries() {
		s.results.add(ours, 1, op, values)
	}
	return s
}

func readFile(t *testing.T, dir, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func checkContains(t *testing.T, name, text string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(text, want) {
			t.Errorf("%s lacks %q", name, want)
		}
	}
}

func TestPageHasPlotsAndNamesMissingPeers(t *testing.T) {
	for _, c := range []struct {
		part     string
		plots    []string
		usesEtcd bool
	}{
		{partQuick, []string{"throughput", "site-servers-cpu"}, true},
		{partSummary, []string{"throughput", "client-agent", "site-servers-cpu", "outage", "recovery"}, true},
		{partSite, []string{"site-servers-cpu", "outage"}, true},
		{partPaths, []string{"throughput", "client-agent", "recovery"}, true},
		{partOperations, []string{"servers-3"}, true},
		{partAll, []string{"throughput", "client-agent", "site-servers-cpu", "outage", "recovery", "servers-3"}, true},
	} {
		t.Run(c.part, func(t *testing.T) {
			emptyPath(t) // without go, the build of etcd fails too
			s := syntheticStudy(c.part)
			s.addPeers(t.Context())
			dir := t.TempDir()
			if err := s.report("test").Write(dir); err != nil {
				t.Fatal(err)
			}
			page := readFile(t, dir, "index.html")
			checkContains(t, "index.html", page, "Consul was not measured", "set CONSUL")
			if got := strings.Contains(page, "etcd was not measured"); got != c.usesEtcd {
				t.Errorf("index.html calls etcd missing = %v, want %v", got, c.usesEtcd)
			}
			if got := strings.Count(page, "<svg"); got != len(c.plots) {
				t.Errorf("index.html has %d plots, want %q", got, c.plots)
			}
			for _, name := range c.plots {
				checkContains(t, name, readFile(t, dir, name+".svg"), "Tribune 0.1.2", "is better")
			}
		})
	}
}

func TestPlotsShowOnlyWhatAPeerMeasured(t *testing.T) {
	s := syntheticStudy(partQuick)
	s.systems = append(s.systems, etcd{})
	s.versions = append(s.versions, "etcd Version: 3.4.5")
	s.results[key{etcdName, pathServers, concurrentWrite, throughput}] = []float64{911, 511, 611}
	dir := t.TempDir()
	if err := s.report("test").Write(dir); err != nil {
		t.Fatal(err)
	}
	paths := readFile(t, dir, "throughput.svg")
	checkContains(t, "throughput.svg", paths, "etcd 3.4.5", ">1234<", ">611<", "requests / s", "higher is better")
	site := readFile(t, dir, "site-servers-cpu.svg")
	checkContains(t, "site-servers-cpu.svg", site, "% of a core", "lower is better")
	if strings.Contains(site, etcdName) {
		t.Error("site-servers-cpu.svg names etcd, want only the systems with results")
	}
}

func TestLongFailedMeasurementLeavesTheOthers(t *testing.T) {
	testenv.Long(t)
	dir := t.TempDir()
	s := study{
		options:  options{part: partOperations, only: "write", rounds: 1, duration: time.Millisecond, report: dir},
		dir:      t.TempDir(),
		systems:  []system{fakeSystem{base, "serve"}, fakeSystem{"Broken", "fail"}},
		versions: []string{"1", "2"},
		results:  results{},
	}
	var out strings.Builder
	if err := s.runAndReport(t.Context(), &out); err == nil {
		t.Error("runAndReport() = nil, want the errors of Broken")
	}
	const note = "A measurement failed (Broken, operations with 1 server, round 1)"
	checkContains(t, "the output", out.String(), note)
	checkContains(t, "index.html", readFile(t, dir, "index.html"), note, "Throughput of 1 server", "Throughput of 3 servers")
}

func TestSummaryStatesOnlyWhatWasCompared(t *testing.T) {
	const rounds = 6
	for _, c := range []struct {
		ours, theirs int // rounds with a throughput
		want         string
	}{
		{rounds, 0, "was not compared"},
		{1, 1, "One round cannot"},
		{rounds, rounds, "It is higher"},
	} {
		ours, theirs := fakeSystem{label: base}, fakeSystem{label: "other"}
		s := &study{options: options{part: "operations", rounds: c.ours}, systems: []system{ours, theirs}, results: results{}}
		servers, op := clusterSizes()[0], s.selectedOperations()[0]
		for range c.ours {
			s.results.add(ours, servers, op, map[metric]float64{throughput: 2})
		}
		for range c.theirs {
			s.results.add(theirs, servers, op, map[metric]float64{throughput: 1})
		}
		if got := strings.Join(s.summary(), " "); !strings.Contains(got, c.want) {
			t.Errorf("summary() of %d and %d rounds = %q, want %q in it", c.ours, c.theirs, got, c.want)
		}
	}
}
