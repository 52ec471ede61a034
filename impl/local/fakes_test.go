package local_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"tribune/harness/lab"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/fsm/catalog"
	"tribune/impl/local"
	"tribune/impl/store"
	"tribune/sim/simdisk"
)

// fakeCatalog implements local.Catalog with the real tables, but without raft.
type fakeCatalog struct {
	mu           sync.Mutex
	store        *store.Store
	index        uint64
	last         api.RegisterRequest    // the latest registration request
	writes       []string               // registrations and deregistrations
	err          error                  // returned by every request, while set
	hides        bool                   // reads return no services and checks, as if ACLs hid them
	denyService  error                  // returned by each registration of a service, while set
	deniedTokens []string               // may write nothing
	comparisons  int                    // reads of the node's services
	latency      time.Duration          // delay before and after each write
	betweenReads atomic.Pointer[func()] // called once, between the reads of services and of checks
}

func newFakeCatalog(t testing.TB) *fakeCatalog {
	s, err := store.New(catalog.Tables()...)
	if err != nil {
		t.Fatal(err)
	}
	return &fakeCatalog{store: s}
}

func (s *fakeCatalog) fail(err error) { s.locked(func() { s.err = err }) }

// locked calls f, which may use the fields of s.
func (s *fakeCatalog) locked(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *fakeCatalog) authorize(token string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Contains(s.deniedTokens, token) {
		return fault.New(fault.Denied, "ACL not found")
	}
	return nil
}

// write applies a change to the catalog.
func (s *fakeCatalog) write(desc string, change func(tx *store.Txn, index uint64) error) (api.WriteResponse, error) {
	time.Sleep(s.latency)
	defer time.Sleep(s.latency)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil {
		return api.WriteResponse{}, s.err
	}
	s.index++
	tx := s.store.Write()
	defer tx.Abort()
	err := change(tx, s.index)
	tx.Commit()
	s.writes = append(s.writes, desc)
	return api.WriteResponse{Index: s.index}, err
}

func (s *fakeCatalog) Register(_ context.Context, r api.RegisterRequest) (api.WriteResponse, error) {
	desc := "register node"
	s.mu.Lock()
	s.last = r
	denial := s.denyService
	s.mu.Unlock()
	if err := s.authorize(r.Token); err != nil {
		return api.WriteResponse{}, err
	}
	if r.Service != nil && denial != nil {
		return api.WriteResponse{}, denial
	}
	if r.Service != nil {
		desc = "register " + r.Service.ID
	}
	for _, c := range r.Checks {
		desc += " with " + c.CheckID + " " + c.Status
	}
	if r.Check != nil {
		desc = "register " + r.Check.CheckID + " " + r.Check.Status
	}
	return s.write(desc, func(tx *store.Txn, index uint64) error {
		_, err := catalog.Register(tx, index, r)
		return err
	})
}

func (s *fakeCatalog) Deregister(_ context.Context, r api.DeregisterRequest) (api.WriteResponse, error) {
	if err := s.authorize(r.Token); err != nil {
		return api.WriteResponse{}, err
	}
	return s.write("deregister "+r.ServiceID+r.CheckID, func(tx *store.Txn, index uint64) error {
		return catalog.Deregister(tx, index, r)
	})
}

func (s *fakeCatalog) NodeServices(_ context.Context, r api.CatalogRequest) (resp api.NodeServicesResponse, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil {
		return resp, s.err
	}
	s.comparisons++
	_, resp.Node, resp.Services, err = catalog.Node(s.store.Read(), nil, r.Node)
	if s.hides {
		resp.Services = nil
	}
	return resp, err
}

func (s *fakeCatalog) NodeChecks(_ context.Context, r api.CatalogRequest) (resp api.List[api.HealthCheck], err error) {
	if f := s.betweenReads.Swap(nil); f != nil {
		(*f)()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil || s.hides {
		return resp, s.err
	}
	_, resp.Items, err = catalog.ChecksOfNode(s.store.Read(), nil, r.Node)
	return resp, err
}

// take returns the writes since the last call.
func (s *fakeCatalog) take() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := strings.Join(s.writes, ", ")
	s.writes = nil
	return list
}

// fakeProber is a local.Prober that logs which probes are started and stopped.
type fakeProber struct {
	state  *local.State
	log    []string
	noHTTP bool   // HTTP checks are invalid, as scripts are where they are turned off
	onStop func() // called when a probe stops; nil: no call
}

type probe struct {
	prober *fakeProber
	d      api.CheckDefinition
}

// Validate accepts only HTTP checks, TTL checks and local aliases, and rejects the URL "invalid".
func (p *fakeProber) Validate(d api.CheckDefinition, _ bool) error {
	switch {
	case d.HTTP != "" && p.noHTTP:
		return errors.New("HTTP checks are disabled")
	case d.HTTP == "invalid":
		return errors.New("invalid URL")
	case d.HTTP == "" && d.AliasService == "" && d.TTL <= 0:
		return errors.New("TTL must be > 0 for TTL checks")
	}
	return nil
}

func (p *fakeProber) Start(d api.CheckDefinition) (local.Probe, error) {
	p.log = append(p.log, "start "+d.CheckID)
	return probe{p, d}, nil
}

func (p probe) Stop() {
	p.prober.log = append(p.prober.log, "stop "+p.d.CheckID)
	if p.prober.onStop != nil {
		p.prober.onStop()
	}
}

func (p probe) Hurry() { p.prober.log = append(p.prober.log, "hurry "+p.d.CheckID) }

func (p probe) Renew() { p.prober.log = append(p.prober.log, "renew "+p.d.CheckID) }

// Touch truncates the output to eight bytes.
func (p probe) Touch(status, output string) (string, error) {
	output = output[:min(len(output), 8)]
	p.prober.state.UpdateCheck(p.d.CheckID, status, output)
	return output, nil
}

func (p *fakeProber) take() string {
	list := strings.Join(p.log, ", ")
	p.log = nil
	return list
}

// agent is one agent's state, on a simulated machine.
type agent struct {
	*testing.T
	*local.State
	catalog        *fakeCatalog
	probes         *fakeProber
	lab            *lab.Lab
	disk           *simdisk.Disk
	outputDelay    time.Duration
	takeover       bool
	noHTTP         bool
	replacesConsul bool
	newDir         bool
	reunited       chan struct{}
	log            bytes.Buffer
}

const node = "n1"

func newAgent(t *testing.T, l *lab.Lab) *agent {
	m := l.Machine("m", "10.0.0.1")
	m.Enter()
	return &agent{T: t, lab: l, catalog: newFakeCatalog(t), disk: m.Disk(), reunited: make(chan struct{})}
}

func withAgent(t *testing.T, f func(a *agent)) {
	t.Helper()
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		a := newAgent(t, l)
		a.start(local.Definitions{})
		defer a.stop()
		a.settle()
		a.catalog.take()
		f(a)
	})
}

func (a *agent) start(d local.Definitions) {
	a.Helper()
	a.must(a.tryStart(d))
}

func (a *agent) tryStart(d local.Definitions) error {
	a.State = local.New(local.Config{
		Node: api.Node{ID: "11111111-2222-4333-8444-555555555555", Node: node, Address: "10.0.0.1",
			Datacenter: "dc1", Meta: map[string]string{"a": "b"}},
		Dir: "/data", Catalog: a.catalog, Members: func() int { return 3 },
		Token: func() string { return "" }, Logger: slog.New(slog.NewTextHandler(&a.log, nil)),
		OutputDelay: a.outputDelay, Reunited: a.reunited, Takeover: a.takeover,
		ReplacesConsul: a.replacesConsul, NewDir: a.newDir,
	})
	a.probes = &fakeProber{state: a.State, noHTTP: a.noHTTP}
	return a.Start(a.probes, d)
}

func (a *agent) stop() { a.Close() }

func (a *agent) restart(d local.Definitions) {
	a.Helper()
	a.stop()
	a.start(d)
	a.settle()
}

// settle waits until all immediate effects have happened.
func (a *agent) settle() { a.lab.Quiesce() }

func (a *agent) must(err error) {
	a.Helper()
	if err != nil {
		a.Fatal(err)
	}
}

func (a *agent) wantWrites(want string) {
	a.Helper()
	a.settle()
	if got := a.catalog.take(); got != want {
		a.Errorf("catalog writes = %q, want %q", got, want)
	}
}

// wantWritesInAnyOrder is wantWrites for several concurrent changes.
func (a *agent) wantWritesInAnyOrder(want ...string) {
	a.Helper()
	a.settle()
	got := strings.Split(a.catalog.take(), ", ")
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		a.Errorf("sorted catalog writes = %q, want %q", got, want)
	}
}

func (a *agent) wantProbeCalls(want string) {
	a.Helper()
	if got := a.probes.take(); got != want {
		a.Errorf("probe calls = %q, want %q", got, want)
	}
}
