//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/procfs"

	"tribune/internal/progress"
)

// study measures all systems in turn, several times.
type study struct {
	options
	dir              string // parent directory of the servers' data
	systems          []system
	protection       *protection   // for the systems that support it
	versions         []string      // versions[i] is the version of systems[i]
	missing          []string      // sentences about what was not measured, and why
	fsyncLatency     time.Duration // median time of a small write and its fsync
	slowFsyncLatency time.Duration // the same on the slow disk; 0 if the study has none
	hasSickLeader    bool          // one is selected, and strace works
	results          results
}

// clusterSizes returns the numbers of servers to measure with.
func clusterSizes() []int { return []int{1, 3} }

func (s *study) selectsNothing() bool {
	return len(s.trials())+len(s.selectedPathNames(setups())) == 0
}

// A trial starts a cluster of each of its systems in turn, and measures it.
type trial struct {
	name    string
	systems []system
	rounds  int
	measure func(context.Context, system) error
}

// trials returns the selected trials.
func (s *study) trials() (trials []trial) {
	if len(s.selectedOperations()) > 0 {
		for _, servers := range clusterSizes() {
			name := "operations with " + serverCount(servers)
			trials = append(trials, trial{name, s.variants(s.protect), s.rounds, func(ctx context.Context, sys system) error {
				return s.measure(ctx, sys, servers)
			}})
		}
	}
	if len(s.selectedRecoveries()) > 0 {
		rounds := s.rounds
		if s.part == partSummary {
			rounds = 1
		}
		trials = append(trials, trial{"restart and restore", s.consulSystems(nil), rounds, func(ctx context.Context, sys system) error {
			return s.measureRecovery(ctx, sys, bulkKeys/batchSize)
		}})
	}
	for _, load := range s.selectedSiteLoads() {
		trials = append(trials, trial{string(load), s.variants(true), s.siteRounds(load), func(ctx context.Context, sys system) error {
			return s.measureSite(ctx, sys.(consul), load, sizeOf(load))
		}})
	}
	for _, op := range s.selectedDisruptions() {
		rounds := min(s.rounds, disruptionRounds)
		trials = append(trials, trial{string(op), s.disruptedSystems(op), rounds, func(ctx context.Context, sys system) error {
			if isSickness(op) {
				return s.measureSickLeader(ctx, sys, op)
			}
			if isEtcd(sys) {
				return s.measureKilledEtcdLeader(ctx, sys)
			}
			return s.measureDisruption(ctx, sys.(consul), op, disruptionAgents)
		}})
	}
	if s.selects(partSite, waitingQueries) {
		trials = append(trials, trial{string(waitingQueries), s.consulSystems(nil), 1, func(ctx context.Context, sys system) error {
			return s.measureWaiting(ctx, sys.(consul), sizeOf(tenfoldLoad))
		}})
	}
	return trials
}

// variants returns the systems as they are, or those that can be protected, with protection.
func (s *study) variants(protected bool) []system {
	if !protected {
		return s.systems
	}
	return s.consulSystems(s.protection)
}

// consulSystems returns the systems that have Consul's API, with the given protection or none.
func (s *study) consulSystems(p *protection) (systems []system) {
	for _, sys := range s.systems {
		if c, ok := sys.(consul); ok {
			c.protection = p
			systems = append(systems, c)
		}
	}
	return systems
}

// noteMissing reports a gap in the results at once, and keeps it for the page.
func (s *study) noteMissing(sentence string) {
	fmt.Fprintln(os.Stderr, sentence)
	s.missing = append(s.missing, sentence)
}

// run takes all measurements, until ctx is canceled. It goes on after one has failed, since each has its own
// clusters, and returns all errors.
func (s *study) run(ctx context.Context, line *progress.Line) error {
	defer line.Clear()
	started := time.Now()
	done := 0
	total := s.rounds * len(s.measurableSetups())
	for _, t := range s.trials() {
		total += t.rounds * len(t.systems)
	}
	advance := func() {
		done++
		line.Show(func() string {
			return fmt.Sprintf("  %d of %d measurements, %s", done, total, progress.Left(time.Since(started), done, total))
		})
	}
	var errs []error
	attempt := func(name string, measure func() error) {
		if ctx.Err() != nil {
			return
		}
		err := measure()
		if err == nil || ctx.Err() != nil {
			return
		}
		errs = append(errs, fmt.Errorf("%s: %w", name, err))
		cause, _, _ := strings.Cut(err.Error(), "\n") // without the server's log
		line.Clear()
		s.noteMissing(fmt.Sprintf("A measurement failed (%s): %s.", name, cause))
	}
	for _, setup := range s.measurableSetups() {
		name := fmt.Sprintf("%s, %s", partPaths, setup)
		attempt(name, func() error { return s.measurePaths(ctx, s.systemsWith(setup), s.selectedPaths(setup), nil, advance) })
	}
	for round := range s.rounds {
		for _, t := range s.trials() {
			if round >= t.rounds {
				continue
			}
			for i := range t.systems {
				sys := t.systems[(i+round)%len(t.systems)] // rotate the order in each round
				name := fmt.Sprintf("%s, %s, round %d", sys.name(), t.name, round+1)
				attempt(name, func() error { return t.measure(ctx, sys) })
				advance()
			}
		}
	}
	if ctx.Err() != nil {
		s.missing = append(s.missing, "The run was interrupted, so measurements are missing.")
	}
	return errors.Join(errs...)
}

// withProcesses starts a cluster, calls f, and stops the cluster.
func (s *study) withProcesses(ctx context.Context, sys system, servers int, f func(*cluster) error) (err error) {
	dir, err := os.MkdirTemp(s.dir, "cluster-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	c, err := start(ctx, sys, servers, dir)
	if err != nil {
		return err
	}
	defer c.close()
	return f(c)
}

// withCluster is like withProcesses, but loads the data, and calls f with the cluster's context and clients.
func (s *study) withCluster(ctx context.Context, sys system, servers int, f func(context.Context, *load) error) error {
	return s.withProcesses(ctx, sys, servers, func(c *cluster) error {
		l, err := c.connect()
		if err != nil {
			return err
		}
		defer l.close()
		if err := l.fill(c.ctx); err != nil {
			return err
		}
		return f(c.ctx, l)
	})
}

// measure starts a cluster, measures the selected operations that the system supports, and stops the cluster.
func (s *study) measure(ctx context.Context, sys system, servers int) error {
	return s.withCluster(ctx, sys, servers, func(ctx context.Context, l *load) error {
		loaded, err := l.cluster.usage()
		if err != nil {
			return err
		}
		for _, op := range s.selectedOperations() {
			if l.clients[0].requests[op] == nil {
				continue
			}
			metrics, err := l.measure(ctx, op, s.duration)
			if err != nil {
				return err
			}
			s.results.add(sys, servers, op, metrics)
		}
		last, err := l.cluster.usage()
		s.results.add(sys, servers, "", map[metric]float64{memory: loaded.memory, peakMemory: last.peakMemory})
		return err
	})
}

// measureFsyncLatency measures the median time of a small write to a preallocated file and its fsync.
func measureFsyncLatency(dir string) (time.Duration, error) {
	const fileSize, writeSize, count = 1 << 20, 512, 200
	f, err := os.Create(filepath.Join(dir, "fsync"))
	if err != nil {
		return 0, err
	}
	defer f.Close() // its content does not matter
	if _, err := f.Write(make([]byte, fileSize)); err != nil {
		return 0, err
	}
	var durations []time.Duration
	for i := range count {
		started := time.Now()
		_, err := f.WriteAt(make([]byte, writeSize), int64(i*writeSize))
		if err := errors.Join(err, f.Sync()); err != nil {
			return 0, err
		}
		durations = append(durations, time.Since(started))
	}
	slices.Sort(durations)
	return durations[count/2], nil
}

// describeCPU returns the number of logical cores and the processor's model.
func describeCPU() string {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return "unknown"
	}
	cores, err := proc.CPUInfo()
	if err != nil || len(cores) == 0 {
		return "unknown"
	}
	return fmt.Sprintf("%d cores, %s", len(cores), cores[0].ModelName)
}

// busySeconds returns the non-idle processor time of the whole machine since boot, including steal time.
func busySeconds() (float64, error) {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return 0, err
	}
	stat, err := proc.Stat()
	c := stat.CPUTotal
	return c.User + c.Nice + c.System + c.IRQ + c.SoftIRQ + c.Steal, err
}
