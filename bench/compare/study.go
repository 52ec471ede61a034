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

	"tribune/sim/progress"
)

// study measures all systems in turn, several times.
type study struct {
	options
	dir          string // parent directory of the servers' data
	systems      []system
	protection   *protection   // for the systems that support it
	versions     []string      // versions[i] is the version of systems[i]
	missing      []string      // sentences about systems that were not measured
	fsyncLatency time.Duration // median time of a small write and its fsync
	results      results
}

// clusterSizes returns the numbers of servers to measure with.
func clusterSizes() []int { return []int{1, 3} }

// The parts of a study.
const (
	partAll        = "all"
	partOperations = "operations" // each operation, with clients at all servers
	partPaths      = "paths"      // see paths.go and recovery.go
	partSite       = "site"       // see site.go and disruptions.go
	partSummary    = "summary"    // paths and site, with only one round of the recoveries
)

// selects reports whether the options select an operation of a part.
func (o options) selects(part string, op operation) bool {
	included := o.part == partAll || o.part == part || o.part == partSummary && part != partOperations
	return included && strings.Contains(strings.ToLower(string(op)), strings.ToLower(o.only))
}

// selectedOperations returns the operations to measure.
func (s *study) selectedOperations() []operation {
	return slices.DeleteFunc(operations(), func(op operation) bool { return !s.selects(partOperations, op) })
}

func (s *study) selectsNothing() bool {
	return len(s.trials())+len(s.selectedPaths(false))+len(s.selectedPaths(true)) == 0
}

// A trial starts a cluster of each of its systems in turn, and measures it.
type trial struct {
	systems []system
	rounds  int
	measure func(context.Context, system) error
}

// trials returns the selected trials.
func (s *study) trials() (trials []trial) {
	if len(s.selectedOperations()) > 0 {
		for _, servers := range clusterSizes() {
			trials = append(trials, trial{s.variants(s.protect), s.rounds, func(ctx context.Context, sys system) error {
				return s.measure(ctx, sys, servers)
			}})
		}
	}
	if len(s.selectedRecoveries()) > 0 {
		rounds := s.rounds
		if s.part == partSummary {
			rounds = 1
		}
		trials = append(trials, trial{s.systems, rounds, func(ctx context.Context, sys system) error {
			return s.measureRecovery(ctx, sys, bulkKeys/batchSize)
		}})
	}
	for _, load := range s.selectedSiteLoads() {
		trials = append(trials, trial{s.variants(true), 1, func(ctx context.Context, sys system) error {
			return s.measureSite(ctx, sys.(consul), load, sizeOf(load))
		}})
	}
	for _, op := range s.selectedDisruptions() {
		trials = append(trials, trial{s.variants(true), min(s.rounds, disruptionRounds), func(ctx context.Context, sys system) error {
			return s.measureDisruption(ctx, sys.(consul), op, disruptionAgents)
		}})
	}
	if s.selects(partSite, waitingQueries) {
		trials = append(trials, trial{s.systems, 1, func(ctx context.Context, sys system) error {
			if c, ok := sys.(consul); ok {
				return s.measureWaiting(ctx, c, sizeOf(tenfoldLoad))
			}
			return nil
		}})
	}
	return trials
}

// variants returns the systems as they are, or those that can be protected, with protection.
func (s *study) variants(protected bool) (variants []system) {
	if !protected {
		return s.systems
	}
	for _, sys := range s.systems {
		if c, ok := sys.(consul); ok {
			c.protection = s.protection
			variants = append(variants, c)
		}
	}
	return variants
}

func (s *study) run(ctx context.Context, line *progress.Line) error {
	defer line.Clear()
	started, done, total := time.Now(), 0, s.rounds*(min(len(s.selectedPaths(false)), 1)+min(len(s.selectedPaths(true)), 1))
	for _, t := range s.trials() {
		total += t.rounds * len(t.systems)
	}
	advance := func() {
		done++
		line.Show(func() string {
			return fmt.Sprintf("  %d of %d measurements, %s", done, total, progress.Left(time.Since(started), done, total))
		})
	}
	for _, protected := range []bool{false, true} {
		if paths := s.selectedPaths(protected); len(paths) > 0 {
			if err := s.measurePaths(ctx, s.variants(protected), paths, nil, advance); err != nil {
				return err
			}
		}
	}
	for round := range s.rounds {
		for _, t := range s.trials() {
			if round >= t.rounds {
				continue
			}
			for i := range t.systems {
				sys := t.systems[(i+round)%len(t.systems)] // rotate the order in each round
				if err := t.measure(ctx, sys); err != nil {
					return err
				}
				advance()
			}
		}
	}
	return nil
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
