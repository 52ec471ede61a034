// Command raft is a replicated store: hashicorp/raft with its standard transport, log store and
// snapshot store, behind an HTTP API.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	boltdb "github.com/hashicorp/raft-boltdb/v2"

	"tribune/examples/values"
)

var (
	name  = flag.String("name", "", "name of this server")
	peers = flag.String("peers", "", "names of all servers, separated by commas")
)

// timeout limits the wait for raft to accept a request, and the transport's I/O.
const timeout = time.Second

// raftInstance is the raft instance of this process; nil before its start.
var raftInstance atomic.Pointer[raft.Raft]

func main() {
	flag.Parse()
	s := &server{state: &state{values: map[string]string{}}}
	var err error
	if s.raft, err = start(s.state); err != nil {
		log.Fatal(err)
	}
	raftInstance.Store(s.raft)
	log.Fatal(values.Serve(s))
}

type server struct {
	raft  *raft.Raft
	state *state
}

// Get implements values.Store. It first appends a barrier to the log, so that the read sees every
// write that was committed before the request.
func (s *server) Get(key string) (string, error) {
	if err := s.raft.Barrier(timeout).Error(); err != nil {
		return "", markNotApplied(err)
	}
	return s.state.get(key), nil
}

// Put implements values.Store.
func (s *server) Put(key, value string) error {
	entry, err := json.Marshal([2]string{key, value})
	if err != nil {
		return err
	}
	return markNotApplied(s.raft.Apply(entry, timeout).Error())
}

// markNotApplied wraps err in values.ErrWrongNode if raft rejected the request without applying it.
func markNotApplied(err error) error {
	if errors.Is(err, raft.ErrNotLeader) || errors.Is(err, raft.ErrEnqueueTimeout) {
		return fmt.Errorf("%w: %w", values.ErrWrongNode, err)
	}
	return err
}

func start(fsm raft.FSM) (*raft.Raft, error) {
	logs, err := boltdb.NewBoltStore("raft.db")
	if err != nil {
		return nil, err
	}
	snapshots, err := raft.NewFileSnapshotStore(".", 2, os.Stderr)
	if err != nil {
		return nil, err
	}
	if err := syncDirectory(); err != nil {
		return nil, err
	}
	advertise, err := net.ResolveTCPAddr("tcp", *name+":7000")
	if err != nil {
		return nil, err
	}
	transport, err := raft.NewTCPTransport(":7000", advertise, 3, timeout, os.Stderr)
	if err != nil {
		return nil, err
	}
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(*name)
	c.LogLevel = "WARN"
	c.SnapshotInterval = 2 * time.Second
	c.SnapshotThreshold = 50
	c.TrailingLogs = 20
	r, err := raft.NewRaft(c, fsm, logs, logs, snapshots, transport)
	if err != nil {
		return nil, err
	}
	var cluster raft.Configuration
	for peer := range strings.SplitSeq(*peers, ",") {
		cluster.Servers = append(cluster.Servers,
			raft.Server{ID: raft.ServerID(peer), Address: raft.ServerAddress(peer + ":7000")})
	}
	if err := r.BootstrapCluster(cluster).Error(); err != nil && !errors.Is(err, raft.ErrCantBootstrap) {
		return nil, fmt.Errorf("bootstrap: %w", err)
	}
	return r, nil
}

// syncDirectory makes the directory entries of the log and the snapshot directory durable; the libraries
// leave that to the caller. A server that has truncated its log and then loses its snapshots fails
// with "log not found".
func syncDirectory() error {
	d, err := os.Open(".")
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// state is the replicated state.
type state struct {
	mu     sync.Mutex
	values map[string]string
}

func (s *state) get(key string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.values[key]
}

// Apply implements raft.FSM.
func (s *state) Apply(l *raft.Log) any {
	var entry [2]string
	if err := json.Unmarshal(l.Data, &entry); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.values[entry[0]] = entry[1]
	return nil
}

// Snapshot implements raft.FSM.
func (s *state) Snapshot() (raft.FSMSnapshot, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return snapshot(maps.Clone(s.values)), nil
}

// Restore implements raft.FSM.
func (s *state) Restore(r io.ReadCloser) error {
	values := map[string]string{}
	if err := json.NewDecoder(r).Decode(&values); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.values = values
	return nil
}

type snapshot map[string]string

// Persist implements raft.FSMSnapshot.
func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if err := json.NewEncoder(sink).Encode(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

// Release implements raft.FSMSnapshot.
func (s snapshot) Release() {}
