package cluster

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"tribune/impl/consensus"
	"tribune/impl/host"
	"tribune/internal/testenv"
	"tribune/scenarios/cluster/release"
	"tribune/scenarios/suite/canary"
	"tribune/sim"
)

// slowRead is how long a logOnDisk takes for a read.
const slowRead = time.Second

// logOnDisk is a log whose entry is not in memory: the first read fails, and the second is slow.
type logOnDisk struct {
	release.Raft
	reads   int
	reading chan struct{} // closed when the second read begins
}

func (l *logOnDisk) Entry(uint64) (consensus.Entry, error) {
	if l.reads++; l.reads == 1 {
		return consensus.Entry{}, errors.New("not in memory")
	}
	close(l.reading)
	time.Sleep(slowRead)
	return consensus.Entry{Term: 7}, nil
}

// entryRead is the outcome of a call of Cluster.entry.
type entryRead struct {
	Term   uint64
	HeldUp bool
	Took   time.Duration
}

// readDuringFaults reads an entry on each server, while a fault begins there. It returns the outcomes by fault.
func readDuringFaults(w *sim.World) map[string]entryRead {
	c := idleCluster(w)
	all := map[string]entryRead{}
	for _, f := range []struct {
		name, server string
		begin        func(*sim.Node)
	}{
		{"none", "s1", func(*sim.Node) {}},
		{"disk-stall", "s2", func(n *sim.Node) { n.Disk().Stall() }},
		{"kill", "s3", (*sim.Node).Kill},
		{"pause", "s1", func(n *sim.Node) { n.Pause() }},
	} {
		node := w.Node(f.server)
		node.Start(func(ctx context.Context, _ host.Host, _ *slog.Logger) error { <-ctx.Done(); return nil })
		log := &logOnDisk{reading: make(chan struct{})}
		go func() {
			<-log.reading
			f.begin(node)
		}()
		start := w.Now()
		e, err := c.entry(f.server, log, 1)
		all[f.name] = entryRead{e.Term, errors.Is(err, errHeldUp), w.Now() - start}
		node.Kill()
	}
	return all
}

func TestLongEntryDoesNotWaitForAFault(t *testing.T) {
	testenv.Long(t)
	reads, err := canary.Result[map[string]entryRead](t.Context(), "entries")
	if err != nil {
		t.Fatal(err)
	}
	if got, want := reads["none"], (entryRead{Term: 7, Took: slowRead}); got != want {
		t.Errorf("entry() without a fault = %+v, want %+v", got, want)
	}
	for _, fault := range []string{"disk-stall", "kill", "pause"} {
		if got := reads[fault]; !got.HeldUp || got.Took > PollInterval {
			t.Errorf("entry() during %s = %+v, want errHeldUp within %v", fault, got, PollInterval)
		}
	}
}
