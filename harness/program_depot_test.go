package harness_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// A depot is a store, log, queue and lock service with the limits of a real one: it replaces its file by a snapshot after
// 10,000 records or 8 MiB. Its flaw is a bug in that snapshot, or a limit by design.
type depot struct {
	flaw string

	mu             sync.Mutex
	state          depotState
	file           *os.File
	records, bytes int // since the snapshot
}

type depotState struct {
	Revision int64
	Entries  map[string]harness.Entry
	Log      []string
	Queue    []string
	Holders  map[string]harness.Entry // by lock: the client, and its token
}

func newDepotState() depotState {
	return depotState{Entries: map[string]harness.Entry{}, Holders: map[string]harness.Entry{}}
}

// A depotRecord is a request, or a line of the file.
type depotRecord struct {
	Verb, Key, Value string      `json:",omitempty"`
	Number           int64       `json:",omitempty"`
	Snapshot         *depotState `json:",omitempty"`
}

type depotResponse struct {
	Error  string   `json:",omitempty"`
	Value  string   `json:",omitempty"`
	Number int64    `json:",omitempty"`
	Log    []string `json:",omitempty"`
}

func (d *depot) main() {
	d.state = newDepotState()
	if f, err := os.Open("records"); err == nil {
		for decoder := json.NewDecoder(f); ; {
			var r depotRecord
			if decoder.Decode(&r) != nil { // the end may be torn
				break
			}
			d.apply(r)
		}
	}
	d.snapshot(d.state)
	if d.flaw == "deadlocks after a minute" {
		time.AfterFunc(time.Minute, func() { d.mu.Lock() })
	}
	l, err := net.Listen("tcp", ":1")
	exitOn(err)
	for {
		conn, err := l.Accept()
		exitOn(err)
		go d.serve(conn)
	}
}

// snapshot replaces the file. The disk is Ordered, so the next sync saves its name.
func (d *depot) snapshot(s depotState) {
	f, err := os.Create("new")
	exitOn(err)
	exitOn(json.NewEncoder(f).Encode(depotRecord{Snapshot: &s}))
	exitOn(f.Sync())
	exitOn(os.Rename("new", "records"))
	d.file, d.records, d.bytes = f, 0, 0
}

func (d *depot) serve(conn net.Conn) {
	decoder, encoder := json.NewDecoder(bufio.NewReader(conn)), json.NewEncoder(conn)
	for {
		var r depotRecord
		if decoder.Decode(&r) != nil || encoder.Encode(d.execute(r)) != nil {
			return
		}
	}
}

func (d *depot) execute(r depotRecord) depotResponse {
	d.mu.Lock()
	defer d.mu.Unlock()
	isOldKey, isLarge := len(r.Key) > 1, len(r.Value) > 100
	switch {
	case d.flaw == "refuses large values" && isLarge, d.flaw == "cannot read old keys" && isOldKey && r.Verb == "get":
		return depotResponse{Error: "refused"}
	case d.flaw == "hangs at large values" && isLarge:
		select {}
	case d.flaw == "dies at large values" && isLarge:
		new(sync.Mutex).Unlock() // a fatal error, which ends the whole run
	case d.flaw == "ignores old keys" && isOldKey:
		return depotResponse{}
	case d.flaw == "has one lock":
		r.Key = "x"
	}
	if r.Verb == "get" || r.Verb == "read" {
		return d.apply(r)
	}
	exitOn(json.NewEncoder(d.file).Encode(r))
	exitOn(d.file.Sync())
	response := d.apply(r)
	d.records++
	d.bytes += len(r.Value)
	if d.records >= 10_000 || d.bytes >= 8<<20 {
		d.snapshot(d.flawedState())
	}
	return response
}

// flawedState returns the state for a snapshot that the limits have caused.
func (d *depot) flawedState() depotState {
	if d.flaw != "empty snapshot" {
		return d.state
	}
	empty := newDepotState()
	empty.Revision = d.state.Revision
	return empty
}

func (d *depot) apply(r depotRecord) (response depotResponse) {
	s := &d.state
	switch r.Verb {
	case "":
		*s = *r.Snapshot
	case "get":
		return depotResponse{Value: s.Entries[r.Key].Value, Number: s.Entries[r.Key].Revision}
	case "put":
		s.Revision++
		s.Entries[r.Key] = harness.Entry{Key: r.Key, Value: r.Value, Revision: s.Revision}
		response.Number = s.Revision
	case "append":
		response.Number = int64(len(s.Log))
		s.Log = append(s.Log, r.Value)
	case "read":
		response.Log = slices.Clone(s.Log[min(int(r.Number), len(s.Log)):])
	case "enqueue":
		s.Queue = append(s.Queue, r.Value)
	case "dequeue":
		if len(s.Queue) > 0 {
			response.Value, s.Queue = s.Queue[0], s.Queue[1:]
		}
	case "acquire":
		if _, isHeld := s.Holders[r.Key]; !isHeld {
			s.Revision++
			s.Holders[r.Key] = harness.Entry{Value: r.Value, Revision: s.Revision}
		}
		if holder := s.Holders[r.Key]; holder.Value == r.Value {
			response.Number = holder.Revision
		}
	case "renew":
		response.Number = s.Holders[r.Key].Revision
	case "release":
		if s.Holders[r.Key].Revision == r.Number {
			delete(s.Holders, r.Key)
		}
	}
	return response
}

// A depotClient is a connection that dials again after an error.
type depotClient struct {
	name    string
	mu      sync.Mutex
	conn    net.Conn
	decoder *json.Decoder
}

func (c *depotClient) ask(ctx context.Context, r depotRecord) (response depotResponse, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn == nil {
		if c.conn, err = new(net.Dialer).DialContext(ctx, "tcp", "a:1"); err != nil {
			return response, fmt.Errorf("%w: %w", harness.ErrNotApplied, err)
		}
		c.decoder = json.NewDecoder(c.conn)
	}
	err = c.conn.SetDeadline(time.Now().Add(time.Second))
	err = errors.Join(err, json.NewEncoder(c.conn).Encode(r), c.decoder.Decode(&response))
	if err != nil {
		err = errors.Join(err, c.conn.Close())
		c.conn = nil
		return response, err
	}
	if response.Error != "" {
		return response, fmt.Errorf("%w: %s", harness.ErrNotApplied, response.Error)
	}
	return response, nil
}

func connectToDepot(_ context.Context, c *harness.Client) (*depotClient, error) {
	return &depotClient{name: c.Name}, nil

}

// depotKeys is the key/value workload of a depot.
type depotKeys struct{}

func (depotKeys) Do(ctx context.Context, c *harness.Client, o *linearizability.Op) error {
	if c.Memory == nil {
		c.Memory = &depotClient{}
	}
	r, err := c.Memory.(*depotClient).ask(ctx, depotRecord{Verb: string(o.Kind), Key: o.Key, Value: o.Value})
	o.Seen, o.Found = r.Value, r.Value != ""
	return err
}

func depotStore() harness.Store[*depotClient] {
	return harness.Store[*depotClient]{
		Connect: connectToDepot,
		Get: func(ctx context.Context, c *depotClient, read harness.Read) (entries []harness.Entry, _ int64, _ error) {
			r, err := c.ask(ctx, depotRecord{Verb: "get", Key: read.Key})
			if r.Value != "" {
				entries = []harness.Entry{{Key: read.Key, Value: r.Value, Revision: r.Number}}
			}
			return entries, 0, err
		},
		Put: func(ctx context.Context, c *depotClient, key, value string) (int64, error) {
			r, err := c.ask(ctx, depotRecord{Verb: "put", Key: key, Value: value})
			return r.Number, err
		},
	}
}

func depotLog() harness.Log[*depotClient] {
	return harness.Log[*depotClient]{
		Connect: connectToDepot,
		Append: func(ctx context.Context, c *depotClient, _, value string) (int64, error) {
			r, err := c.ask(ctx, depotRecord{Verb: "append", Value: value})
			return r.Number, err
		},
		Subscribe: func(ctx context.Context, c *depotClient, _ string, from int64, deliver func(harness.Message)) error {
			for ; ctx.Err() == nil; time.Sleep(time.Second) {
				r, err := c.ask(ctx, depotRecord{Verb: "read", Number: from})
				if err != nil {
					return err
				}
				for _, value := range r.Log {
					deliver(harness.Message{Offset: from, Value: value})
					from++
				}
			}
			return ctx.Err()
		},
	}
}

func depotQueue() harness.Queue[*depotClient] {
	return harness.Queue[*depotClient]{
		Connect: connectToDepot, FIFO: true,
		Enqueue: func(ctx context.Context, c *depotClient, _, value string) error {
			_, err := c.ask(ctx, depotRecord{Verb: "enqueue", Value: value})
			return err
		},
		Dequeue: func(ctx context.Context, c *depotClient, _ string) (string, error) {
			r, err := c.ask(ctx, depotRecord{Verb: "dequeue"})
			return r.Value, err
		},
	}
}

// depotLock has locks that never expire. A client that has missed the response to its acquisition gets the grant again.
func depotLock() harness.Lock[*depotClient] {
	acquire := func(ctx context.Context, c *depotClient, lock string) (harness.Grant, error) {
		grant, err := c.ask(ctx, depotRecord{Verb: "acquire", Key: lock, Value: c.name})
		if err == nil && grant.Number == 0 {
			err = harness.ErrLocked
		}
		return harness.Grant{
			Token: grant.Number,
			Renew: func(ctx context.Context) (bool, error) {
				r, err := c.ask(ctx, depotRecord{Verb: "renew", Key: lock})
				return r.Number == grant.Number, err
			},
			Release: func(ctx context.Context) error {
				_, err := c.ask(ctx, depotRecord{Verb: "release", Key: lock, Number: grant.Number})
				return err
			},
		}, err
	}
	return harness.Lock[*depotClient]{Connect: connectToDepot, Acquire: acquire, Fenced: true, Lease: time.Minute}
}

func depotName(workload, flaw string) string { return "depot " + workload + " " + flaw }

// depotSystems returns each workload with each flaw, under the names of depotName.
func depotSystems() harness.Systems {
	workloads := map[string]harness.Workload{
		"keys": depotKeys{}, "own keys": depotKeys{}, "store": depotStore(), "log": depotLog(), "queue": depotQueue(), "lock": depotLock(),
	}
	flaws := []string{
		"none", "empty snapshot", "refuses large values", "hangs at large values", "dies at large values",
		"deadlocks after a minute", "ignores old keys", "cannot read old keys", "has one lock",
	}
	all := harness.Systems{}
	for name, w := range workloads {
		for _, flaw := range flaws {
			s := harness.System{
				Nodes:    []string{"a"},
				Main:     func(string) sim.Main { return sim.Main{Func: (&depot{flaw: flaw}).main} },
				Workload: w,
				Faults:   nemesis.Mix{Kinds: []string{"kill", "power"}},
			}
			s.Disk.Ordered = true
			if name == "own keys" {
				s.Keys = []string{"x", "y", "z"}
			}
			all[depotName(name, flaw)] = s
		}
	}
	return all
}
