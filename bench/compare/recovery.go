//go:build linux

package main

import (
	"context"
	"errors"
	"os"
	"slices"
	"time"
)

// The steps that rebuild the state of a server, in the order of their measurement.
const (
	restartFromLog      operation = "restart from the log"
	restartFromSnapshot operation = "restart from a snapshot"
	restoreBackup       operation = "restore of a backup"
)

// The requests that these steps need. Only Tribune and Consul have them.
const (
	bulkWrite  operation = "bulk write"  // writes batch n of the bulk keys in a transaction
	bulkRead   operation = "bulk read"   // reads the last key of batch n
	compaction operation = "compaction"  // succeeds once a raft snapshot covers n log entries
	saveBackup operation = "save backup" // keeps the backup that restoreBackup sends
)

const (
	bulkKeys  = 200_000
	batchSize = 64 // the most that Consul 1.7 accepts in a transaction
	// settleTime is how long the processor time of a step is counted beyond its end, for work in the background.
	settleTime = 300 * time.Millisecond
)

// selectedRecoveries returns the steps to report.
func (s *study) selectedRecoveries() []operation {
	return slices.DeleteFunc([]operation{restartFromLog, restartFromSnapshot, restoreBackup},
		func(op operation) bool { return !s.selects(partPaths, op) })
}

// measureRecovery fills one server with batches of keys, and measures the processor time and the peak memory of each step.
func (s *study) measureRecovery(ctx context.Context, sys system, batches int) (err error) {
	dir, err := os.MkdirTemp(s.dir, "cluster-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	c, err := start(ctx, sys, 1, dir)
	if err != nil {
		return err
	}
	defer c.close()
	l, err := c.connectClients(1, func(int) int { return 0 })
	if err != nil {
		return err
	}
	defer l.close()
	send := func(op operation, n int) error { return l.retry(c.ctx, l.clients[0], op, n) }
	restart := func(compact bool) error {
		c.close()
		c.servers[0].compact = compact
		return c.launchAll(ctx)
	}
	// record waits until the server has all keys, and records its usage since before.
	record := func(op operation, before usage) error {
		if err := send(bulkRead, batches-1); err != nil {
			return err
		}
		time.Sleep(settleTime)
		after, err := c.usage()
		s.results.add(sys, 1, op, map[metric]float64{cpuTime: after.cpuSeconds - before.cpuSeconds, peakMemory: after.peakMemory})
		return err
	}
	var before usage
	for _, step := range []func() error{
		func() (err error) {
			for n := 0; n < batches && err == nil; n++ {
				err = send(bulkWrite, n)
			}
			return err
		},
		func() error { return restart(false) },
		func() error { return record(restartFromLog, usage{}) },
		func() error { return restart(true) },
		func() error { return send(compaction, batches) },
		func() error { return restart(false) },
		func() error { return record(restartFromSnapshot, usage{}) },
		func() error { return send(saveBackup, 0) },
		func() (err error) { before, err = c.usage(); return err },
		func() error { return send(restoreBackup, 0) },
		func() error { return record(restoreBackup, before) },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}
