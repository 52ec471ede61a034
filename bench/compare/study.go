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
	versions     []string      // versions[i] is the version of systems[i]
	missing      []string      // sentences about systems that were not measured
	fsyncLatency time.Duration // median time of a small write and its fsync
	results      results
}

// clusterSizes returns the numbers of servers to measure with.
func clusterSizes() []int { return []int{1, 3} }

// selectedOperations returns the operations to measure.
func (s *study) selectedOperations() []operation {
	return slices.DeleteFunc(operations(), func(op operation) bool {
		return !strings.Contains(strings.ToLower(string(op)), strings.ToLower(s.only))
	})
}

func (s *study) run(ctx context.Context, line *progress.Line) error {
	defer line.Clear()
	started, done, total := time.Now(), 0, s.rounds*len(clusterSizes())*len(s.systems)
	for round := range s.rounds {
		for _, servers := range clusterSizes() {
			for i := range s.systems {
				sys := s.systems[(i+round)%len(s.systems)] // rotate the order in each round
				if err := s.measure(ctx, sys, servers); err != nil {
					return err
				}
				done++
				line.Show(func() string {
					return fmt.Sprintf("  %d of %d clusters, %s", done, total, progress.Left(time.Since(started), done, total))
				})
			}
		}
	}
	return nil
}

// measure starts a cluster, measures the selected operations that the system supports, and stops the cluster.
func (s *study) measure(ctx context.Context, sys system, servers int) (err error) {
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
	ctx = c.ctx
	l, err := c.connect()
	if err != nil {
		return err
	}
	defer l.close()
	if err := l.fill(ctx); err != nil {
		return err
	}
	record := func(op operation, m metric, value float64) {
		k := key{sys.name(), servers, op, m}
		s.results[k] = append(s.results[k], value)
	}
	usage, err := c.usage()
	if err != nil {
		return err
	}
	record("", memory, usage.memory)
	for _, op := range s.selectedOperations() {
		if l.clients[0].requests[op] == nil {
			continue
		}
		metrics, err := l.measure(ctx, op, s.duration)
		if err != nil {
			return err
		}
		for m, value := range metrics {
			record(op, m, value)
		}
	}
	if usage, err = c.usage(); err == nil {
		record("", peakMemory, usage.peakMemory)
	}
	return err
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
