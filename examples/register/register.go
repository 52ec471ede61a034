// Package register is a small service with a deliberate bug: one value, stored by a primary and a
// backup. register_test.go shows how the harness finds the bug.
//
// The primary serves reads and writes, and sends each write to the backup before it responds. A
// backup that receives nothing from the primary for some time takes over with a higher epoch. A node
// that sees a higher epoch than its own becomes backup. But a primary continues alone if the backup
// does not respond, which is the bug: it cannot distinguish a dead node from an unreachable one, so
// during a partition both nodes are primary.
package register

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"net/http"
	"sync"
	"time"
)

const (
	port              = "7000"
	heartbeatInterval = 100 * time.Millisecond // between the primary's heartbeats
	requestTimeout    = 200 * time.Millisecond // timeout of a request to the other node
	failoverTimeout   = 500 * time.Millisecond // time without contact before the backup takes over
)

// State is the state of a node.
type State struct {
	Epoch   int // incremented by each failover
	Primary string
	Value   string
}

// Node is one of the two nodes.
type Node struct {
	name, other string
	client      *http.Client

	mu          sync.Mutex
	state       State
	lastContact time.Time // when replicate last succeeded or merge last adopted a state; initially the start
}

// Main is the program of a node. Its flags name the node, its peer and the initial primary.
func Main() {
	name := flag.String("name", "", "name of this node")
	other := flag.String("other", "", "name of the other node")
	primary := flag.String("primary", "", "name of the initial primary")
	flag.Parse()
	n := newNode(*name, *other, *primary)
	go n.watch(context.Background(), slog.Default())
	log.Fatal(http.ListenAndServe(":"+port, n.routes()))
}

func newNode(name, other, primary string) *Node {
	return &Node{name: name, other: other, lastContact: time.Now(), state: State{Epoch: 1, Primary: primary},
		client: &http.Client{Timeout: requestTimeout}}
}

func (n *Node) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /value", n.read)
	mux.HandleFunc("PUT /value", n.write)
	mux.HandleFunc("POST /state", n.merge)
	return mux
}

func (n *Node) read(w http.ResponseWriter, _ *http.Request) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.respond(w)
}

// write stores a value and sends it to the backup, if this node is primary.
func (n *Node) write(w http.ResponseWriter, r *http.Request) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.state.Primary == n.name {
		n.state.Value = r.URL.Query().Get("v")
		_ = n.replicate(r.Context()) // the bug: a backup that does not respond is considered dead
	}
	n.respond(w)
}

// respond sends the state, or an error if the other node is primary.
func (n *Node) respond(w http.ResponseWriter) {
	if n.state.Primary != n.name {
		http.Error(w, "not primary", http.StatusMisdirectedRequest)
		return
	}
	_ = json.NewEncoder(w).Encode(n.state) // a write error means that the client is gone
}

// replicate sends the state to the other node, and adopts that node's state if it is newer.
func (n *Node) replicate(ctx context.Context) error {
	b, err := json.Marshal(n.state)
	if err != nil {
		return err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, fmt.Sprintf("http://%s:%s/state", n.other, port),
		bytes.NewReader(b))
	if err != nil {
		return err
	}
	resp, err := n.client.Do(r)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }() // the response is only read
	var theirs State
	if err := json.NewDecoder(resp.Body).Decode(&theirs); err != nil {
		return err
	}
	if theirs.Epoch > n.state.Epoch {
		n.state = theirs
	}
	n.lastContact = time.Now()
	return nil
}

// merge adopts the other node's state if its epoch is higher, or if that node is the primary of the same epoch. It
// responds with the result. It does not wait for the lock: two nodes with simultaneous requests would block each
// other until a request times out.
func (n *Node) merge(w http.ResponseWriter, r *http.Request) {
	var theirs State
	if err := json.NewDecoder(r.Body).Decode(&theirs); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if !n.mu.TryLock() {
		http.Error(w, "busy", http.StatusServiceUnavailable)
		return
	}
	defer n.mu.Unlock()
	if theirs.Epoch > n.state.Epoch || theirs.Epoch == n.state.Epoch && theirs.Primary != n.name {
		n.state = theirs
		n.lastContact = time.Now()
	}
	_ = json.NewEncoder(w).Encode(n.state) // a write error means that the other node is gone
}

// watch sends heartbeats while the node is primary. While it is backup, watch promotes it if heartbeats stop.
func (n *Node) watch(ctx context.Context, log *slog.Logger) {
	for t := time.Tick(heartbeatInterval); ; {
		select {
		case <-ctx.Done():
			return
		case <-t:
		}
		n.mu.Lock()
		switch {
		case n.state.Primary == n.name:
			_ = n.replicate(ctx) // the next heartbeat follows soon
		case time.Since(n.lastContact) > failoverTimeout:
			n.state.Epoch++
			n.state.Primary = n.name
			log.Info("took over as primary", "epoch", n.state.Epoch)
		}
		n.mu.Unlock()
	}
}
