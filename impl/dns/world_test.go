package dns_test

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	miekg "github.com/miekg/dns"
	"go.uber.org/goleak"

	"tribune/harness/lab"
	"tribune/impl/api"
	"tribune/impl/api/filter"
	"tribune/impl/dns"
	"tribune/impl/host"
)

func TestMain(m *testing.M) {
	lab.Prepare(m)
	goleak.VerifyTestMain(m)
}

// fakeCatalog is an in-memory catalog. Like the real one, it ignores the case of names and tags.
type fakeCatalog struct {
	mu        sync.Mutex // held while recordRead appends to reads
	nodes     []api.Node
	instances []api.CheckServiceNode
	err       error
	staleness time.Duration // LastContact of reads that allow stale results
	reads     []api.QueryOptions
	hang      bool // reads block until their context is canceled
}

// recordRead records a read, and returns its metadata and the injected error.
func (f *fakeCatalog) recordRead(ctx context.Context, o api.QueryOptions) (api.QueryMeta, error) {
	f.mu.Lock()
	f.reads = append(f.reads, o)
	hang := f.hang
	f.mu.Unlock()
	if hang {
		<-ctx.Done()
		return api.QueryMeta{}, ctx.Err()
	}
	if o.AllowStale {
		return api.QueryMeta{LastContact: f.staleness}, f.err
	}
	return api.QueryMeta{}, f.err
}

func hasTags(tags, want []string) bool {
	for _, w := range want {
		if !slices.ContainsFunc(tags, func(t string) bool { return strings.EqualFold(t, w) }) {
			return false
		}
	}
	return true
}

func (f *fakeCatalog) HealthOfService(ctx context.Context,
	r api.CatalogRequest) (api.List[api.CheckServiceNode], error) {
	meta, err := f.recordRead(ctx, r.QueryOptions)
	var found []api.CheckServiceNode
	for _, i := range f.instances {
		if strings.EqualFold(i.Service.Service, r.Service) && hasTags(i.Service.Tags, r.Tags) {
			found = append(found, i)
		}
	}
	return api.List[api.CheckServiceNode]{Items: found, QueryMeta: meta}, err
}

func (f *fakeCatalog) NodeServices(ctx context.Context, r api.CatalogRequest) (api.NodeServicesResponse, error) {
	meta, err := f.recordRead(ctx, r.QueryOptions)
	resp := api.NodeServicesResponse{QueryMeta: meta}
	for i := range f.nodes {
		if strings.EqualFold(f.nodes[i].Node, r.Node) {
			resp.Node = &f.nodes[i]
		}
	}
	return resp, err
}

func (f *fakeCatalog) Nodes(ctx context.Context, r api.CatalogRequest) (api.List[api.Node], error) {
	meta, err := f.recordRead(ctx, r.QueryOptions)
	return api.List[api.Node]{Items: f.nodes, QueryMeta: meta}, err
}

func (f *fakeCatalog) Services(ctx context.Context, r api.CatalogRequest) (api.ServicesResponse, error) {
	meta, err := f.recordRead(ctx, r.QueryOptions)
	resp := api.ServicesResponse{Services: map[string][]string{}, QueryMeta: meta}
	keep, filterErr := filter.By[api.CatalogService](r.Filter) // ignores r.Address, as earlier releases do
	if filterErr != nil {
		return resp, filterErr
	}
	for _, i := range f.instances {
		if kept, _ := keep([]api.CatalogService{{ServiceAddress: i.Service.Address}}); len(kept) > 0 {
			resp.Services[i.Service.Service] = nil
		}
	}
	return resp, err
}

func (f *fakeCatalog) ServiceNodes(ctx context.Context, r api.CatalogRequest) (api.List[api.CatalogService], error) {
	meta, err := f.recordRead(ctx, r.QueryOptions)
	resp := api.List[api.CatalogService]{QueryMeta: meta}
	for _, i := range f.instances {
		if strings.EqualFold(i.Service.Service, r.Service) {
			resp.Items = append(resp.Items, api.CatalogService{ServiceAddress: i.Service.Address})
		}
	}
	return resp, err
}

// instance returns an instance of s on n, with a passing serf check and a service check with the given status.
func instance(n api.Node, s api.NodeService, status string) api.CheckServiceNode {
	return api.CheckServiceNode{Node: &n, Service: &s, Checks: []api.HealthCheck{
		{Node: n.Node, CheckID: api.SerfCheckID, Status: api.HealthPassing},
		{Node: n.Node, CheckID: "service", ServiceID: s.ID, Status: status},
	}}
}

var (
	serverIP   = netip.MustParseAddr("10.0.9.1")
	clientIP   = netip.MustParseAddr("10.0.9.2")
	serverAddr = netip.MustParseAddrPort("10.0.9.1:8600")
)

// world is a simulated server with a catalog, and a client.
type world struct {
	*testing.T
	lab     *lab.Lab
	machine *lab.Machine
	client  host.Network
	catalog *fakeCatalog
	server  *dns.Server
}

// inWorld runs a test in a simulated world; set changes the default configuration.
func inWorld(t *testing.T, catalog *fakeCatalog, set func(*dns.Config), f func(*world)) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		w := &world{T: t, lab: l, machine: l.Machine("server", serverIP.String()),
			client:  l.Machine("client", clientIP.String()).Stack(),
			catalog: catalog}
		c := dns.Config{
			Bind:       []string{serverAddr.String()},
			Logger:     slog.New(slog.DiscardHandler),
			Datacenter: "dc1", Catalog: catalog, Settings: dns.DefaultSettings(),
		}
		if set != nil {
			set(&c)
		}
		w.machine.Enter()
		var err error
		if w.server, err = dns.Start(t.Context(), c); err != nil {
			t.Fatal(err)
		}
		defer func() {
			if err := w.server.Close(); err != nil {
				t.Error(err)
			}
		}()
		f(w)
	})
}

func query(name string, qtype uint16) *miekg.Msg {
	return new(miekg.Msg).SetQuestion(miekg.Fqdn(name), qtype)
}

// lookup sends a query over UDP.
func (w *world) lookup(name string, qtype uint16) *miekg.Msg {
	w.Helper()
	m, _ := w.exchange(query(name, qtype), false)
	return m
}

// exchange sends a query and returns the response and its size in bytes.
func (w *world) exchange(m *miekg.Msg, tcp bool) (*miekg.Msg, int) {
	w.Helper()
	packed, err := m.Pack()
	if err != nil {
		w.Fatal(err)
	}
	b := w.send(packed, tcp)
	if b == nil {
		w.Fatalf("query %v got no response, want one", m.Question)
	}
	resp := new(miekg.Msg)
	if err := resp.Unpack(b); err != nil {
		w.Fatal(err)
	}
	if resp.Id != m.Id || !resp.Response {
		w.Fatalf("received %v, want a response with ID %d", resp, m.Id)
	}
	return resp, len(b)
}

// send sends bytes and returns the response, or nil if none arrives.
func (w *world) send(packed []byte, tcp bool) []byte {
	w.Helper()
	const timeout = 30 * time.Second
	if tcp {
		c, err := w.client.Dial(w.Context(), "tcp", serverAddr.String())
		if err != nil {
			w.Fatal(err)
		}
		defer c.Close()
		_ = c.SetDeadline(time.Now().Add(timeout))
		if _, err := c.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(packed))), packed...)); err != nil {
			w.Fatal(err)
		}
		var size [2]byte
		if _, err := io.ReadFull(c, size[:]); err != nil {
			return nil
		}
		b := make([]byte, binary.BigEndian.Uint16(size[:]))
		if _, err := io.ReadFull(c, b); err != nil {
			w.Fatal(err)
		}
		return b
	}
	c, err := w.client.ListenPacket(w.Context(), "udp", ":0")
	if err != nil {
		w.Fatal(err)
	}
	defer c.Close()
	if _, err := c.WriteTo(packed, net.UDPAddrFromAddrPort(serverAddr)); err != nil {
		w.Fatal(err)
	}
	_ = c.SetReadDeadline(time.Now().Add(timeout))
	b := make([]byte, 1<<16)
	n, _, err := c.ReadFrom(b)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil
	}
	if err != nil {
		w.Fatal(err)
	}
	return b[:n]
}

// text formats records one per line, sorted, without class: "NAME TTL TYPE DATA". It skips OPT records, and
// sets the serial of SOA records to 1.
func text(rrs []miekg.RR) string {
	var lines []string
	for _, rr := range rrs {
		switch rr := rr.(type) {
		case *miekg.OPT:
			continue
		case *miekg.SOA:
			rr.Serial = 1
		}
		lines = append(lines, strings.ReplaceAll(strings.ReplaceAll(rr.String(), "\tIN\t", "\t"), "\t", " "))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}
