// Package recovery chooses the data from which a cluster continues after it has lost its majority.
//
// The cluster restarts from a single server, and the others join it with no data. Recovering several servers
// at once would be unsafe: each would commit its own log, and their last entries may differ.
package recovery

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"tribune/impl/backup/snapshot"
	"tribune/impl/base/system"
	"tribune/impl/consensus"
	"tribune/impl/fsm"
	"tribune/internal/text"
)

// Survivor is the data directory of a stopped server.
type Survivor struct {
	Dir string
	consensus.Disk
}

// Inspect reads a data directory. It fails while an agent runs there, unless dir is on a read-only mount.
func Inspect(dir string) (Survivor, error) { return inspect(dir, nil) }

func inspect(dir string, state raft.FSM) (Survivor, error) {
	if _, err := os.Stat(filepath.Join(dir, "raft", "snapshots")); err != nil {
		return Survivor{}, fmt.Errorf("%s is unreadable or not the data directory of a server: %w", dir, err)
	}
	if exists(dir, "raft", "peers.info") && !exists(dir, "raft", "wal", "meta.json") {
		return Survivor{}, fmt.Errorf("%s belongs to a Consul server: see 'tribune migrate -h'", dir)
	}
	if exists(dir, "lock") { // do not create it: a lock file owned by root would keep the agent from starting
		lock, err := system.Lock(filepath.Join(dir, "lock"))
		switch {
		case err == nil:
			defer lock.Close()
		case !system.IsReadOnly(err):
			return Survivor{}, fmt.Errorf("cannot lock the data directory (the server must be stopped): %w", err)
		}
	}
	disk, err := consensus.Inspect(filepath.Join(dir, "raft"), state)
	if err != nil {
		return Survivor{}, err
	}
	if disk.ID == "" {
		id, err := text.ReadFile(filepath.Join(dir, "node-id"))
		if err != nil {
			return Survivor{}, err
		}
		disk.ID = strings.TrimSpace(string(id))
	}
	return Survivor{dir, disk}, nil
}

func exists(elem ...string) bool {
	_, err := os.Stat(filepath.Join(elem...))
	return err == nil
}

// Snapshot returns the state that a cluster would have if it were recovered from s.
func (s Survivor) Snapshot() (*snapshot.Snapshot, error) {
	state, err := fsm.New(slog.New(slog.DiscardHandler), func(string, time.Duration) {})
	if err != nil {
		return nil, err
	}
	if s, err = inspect(s.Dir, state); err != nil {
		return nil, err
	}
	return snapshot.New(state.Store().Read(), state.StateIndex(s.LastIndex), s.LastTerm)
}

// WritePeers makes s the only server of its cluster at its next start. It returns the name of the file
// that it wrote.
func (s Survivor) WritePeers() (string, error) {
	self, ok := s.member(s.ID)
	if !ok {
		return "", fmt.Errorf("the server of %s is not in its own raft group, so its address is unknown: "+
			"use -save and restore the snapshot to a new cluster", s.Dir)
	}
	self.Voter = true
	return consensus.WritePeers(filepath.Join(s.Dir, "raft"), []consensus.Server{self})
}

func (s Survivor) member(id string) (consensus.Server, bool) {
	for _, m := range s.Group {
		if m.ID == id {
			return m, true
		}
	}
	return consensus.Server{}, false
}

// Plan describes where to recover from, and at what risk.
type Plan struct {
	From    Survivor
	Voters  int                // in From's raft configuration
	Missing []consensus.Server // voters that are not among the survivors, or whose data is incomplete
}

// Lossless reports whether From is certain to have every acknowledged write. That is so if its log is known
// to be at least as up to date as the logs of a majority of the voters, as raft requires of a new leader
// (Ongaro and Ousterhout, section 5.4.1).
func (p Plan) Lossless() bool { return p.Voters-len(p.Missing) > p.Voters/2 }

// Choose returns the plan that starts from the most up-to-date of one or more survivors.
func Choose(survivors []Survivor) (Plan, error) {
	from := slices.MaxFunc(survivors, func(a, b Survivor) int {
		return cmp.Or(cmp.Compare(a.LastTerm, b.LastTerm), cmp.Compare(a.LastIndex, b.LastIndex))
	})
	if from.LastIndex == 0 {
		return Plan{}, errors.New("there is no data to recover: restore a snapshot to a new cluster instead")
	}
	inChosenGroup := func(m consensus.Server) bool {
		_, ok := from.member(m.ID)
		return ok
	}
	complete := map[string]bool{}
	for _, s := range survivors {
		if len(s.Group) > 0 && !slices.ContainsFunc(s.Group, inChosenGroup) {
			return Plan{}, fmt.Errorf("%s and %s seem to belong to different clusters: "+
				"their raft groups have no server in common", from.Dir, s.Dir)
		}
		complete[s.ID] = !s.Incomplete
	}
	p := Plan{From: from}
	for _, m := range from.Group {
		if !m.Voter {
			continue
		}
		p.Voters++
		if !complete[m.ID] {
			p.Missing = append(p.Missing, m)
		}
	}
	return p, nil
}
