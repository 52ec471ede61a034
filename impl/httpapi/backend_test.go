package httpapi_test

import (
	"context"
	"log/slog"
	"net/http"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/httpapi"
	"tribune/impl/request"
)

// backend extends fake with canned responses for the other interfaces. These methods return the fake's err.
type backend struct{ *fake }

func listOf[Item any](b backend, item Item) (api.List[Item], error) {
	return api.List[Item]{Items: []Item{item}, QueryMeta: meta}, b.err
}

// Do implements request.Backend. A request without a canned response gets the zero value and the fake's err.
func (f *fake) Do(ctx context.Context, c *request.Call) error {
	b := backend{f}
	switch c.Name {
	case request.KVGet().Name:
		return serveWith(ctx, c, b.KVGet)
	case request.KVKeys().Name:
		return serveWith(ctx, c, b.KVKeys)
	case request.KVApply().Name:
		return serveWith(ctx, c, b.KVApply)
	case request.SessionRead().Name:
		return serveWith(ctx, c, b.SessionRead)
	case request.SessionRenew().Name:
		return serveWith(ctx, c, b.SessionRenew)
	case request.TxnRead().Name:
		return serveWith(ctx, c, b.TxnRead)
	case request.CoordinateNodes().Name:
		return serveWith(ctx, c, b.CoordinateNodes)
	case request.CoordinateNode().Name:
		return serveWith(ctx, c, b.CoordinateNode)
	case request.QueryRead().Name:
		return serveWith(ctx, c, b.QueryRead)
	case request.RaftLeader().Name:
		return serveWith(ctx, c, b.RaftLeader)
	case request.RaftPeers().Name:
		return serveWith(ctx, c, b.RaftPeers)
	}
	return f.err
}

// serveWith passes the request of a call to handle, and stores its response.
func serveWith[Req, Resp any](ctx context.Context, c *request.Call, handle func(context.Context, Req) (Resp, error)) error {
	resp, err := handle(ctx, *c.Request.(*Req))
	*c.Response.(*Resp) = resp
	return err
}

// newHandler returns the API handler over a fake backend that returns err. ACL and WAN are nil.
func newHandler(err error) http.Handler {
	b := backend{&fake{entries: []api.DirEntry{{Key: "a", Value: []byte("v")}}, err: err}}
	return httpapi.New(httpapi.Config{
		Backend: b, Catalog: b, Events: b, Agent: b, Local: fakeLocal{b}, Authority: b,
		Logger:   slog.New(slog.DiscardHandler),
		Settings: httpapi.Settings{MaxValueSize: 10, MaxTxnLen: 1 << 20, CheckKeys: true},
	})
}

func (b backend) CARoots(context.Context, api.QueryOptions) (api.CARootsResponse, error) {
	return api.CARootsResponse{CARoots: api.CARoots{Roots: []api.CARoot{{RootCert: "PEM"}}}, QueryMeta: meta}, b.err
}
func (b backend) Leaf(_ context.Context, service string, _ api.QueryOptions) (api.CALeaf, error) {
	return api.CALeaf{Service: service}, b.err
}
func (b backend) Register(context.Context, api.RegisterRequest) (api.WriteResponse, error) {
	return api.WriteResponse{}, b.err
}
func (b backend) Deregister(context.Context, api.DeregisterRequest) (api.WriteResponse, error) {
	return api.WriteResponse{}, b.err
}
func (b backend) Nodes(context.Context, api.CatalogRequest) (api.List[api.Node], error) {
	return listOf(b, api.Node{})
}
func (b backend) Services(context.Context, api.CatalogRequest) (api.ServicesResponse, error) {
	return api.ServicesResponse{Services: map[string][]string{"web": nil}}, b.err
}
func (b backend) ServiceNodes(context.Context, api.CatalogRequest) (api.List[api.CatalogService], error) {
	return listOf(b, api.CatalogService{})
}
func (b backend) NodeServices(context.Context, api.CatalogRequest) (api.NodeServicesResponse, error) {
	return api.NodeServicesResponse{Services: []api.NodeService{{}}}, b.err
}
func (b backend) NodeChecks(context.Context, api.CatalogRequest) (api.List[api.HealthCheck], error) {
	return listOf(b, api.HealthCheck{})
}
func (b backend) ServiceChecks(context.Context, api.CatalogRequest) (api.List[api.HealthCheck], error) {
	return listOf(b, api.HealthCheck{})
}
func (b backend) ChecksInState(context.Context, api.CatalogRequest) (api.List[api.HealthCheck], error) {
	return listOf(b, api.HealthCheck{})
}
func (b backend) HealthOfService(context.Context, api.CatalogRequest) (api.List[api.CheckServiceNode], error) {
	return listOf(b, api.CheckServiceNode{Node: &api.Node{}, Service: &api.NodeService{}, Checks: []api.HealthCheck{{}}})
}
func (b backend) SessionRead(context.Context, api.SessionRequest) (api.List[api.Session], error) {
	return listOf(b, api.Session{})
}
func (b backend) SessionRenew(context.Context, api.SessionRequest) (api.List[api.Session], error) {
	return listOf(b, api.Session{})
}
func (b backend) TxnRead(context.Context, api.TxnReadRequest) (api.TxnReadResponse, error) {
	return api.TxnReadResponse{TxnResponse: api.TxnResponse{Errors: []api.TxnError{{What: "no"}}}}, b.err
}
func (b backend) CoordinateNodes(context.Context, api.CoordinateRequest) (api.List[api.NodeCoordinate], error) {
	return listOf(b, api.NodeCoordinate{})
}
func (b backend) CoordinateNode(context.Context, api.CoordinateRequest) (api.List[api.NodeCoordinate], error) {
	return listOf(b, api.NodeCoordinate{})
}
func (b backend) QueryRead(context.Context, api.QueryRequest) (api.List[api.PreparedQuery], error) {
	return listOf(b, api.PreparedQuery{})
}
func (b backend) EventFire(_ context.Context, r api.EventFireRequest) (api.UserEvent, error) {
	return r.Event, b.err
}
func (b backend) EventList(context.Context, api.EventListRequest) (api.List[api.UserEvent], error) {
	return listOf(b, api.UserEvent{})
}

// fakeLocal is a fake local state with one service and one check.
type fakeLocal struct{ backend }

func (b fakeLocal) AddService(api.ServiceDefinition, bool) error          { return b.err }
func (b fakeLocal) RemoveService(string) error                            { return b.err }
func (b fakeLocal) AddCheck(api.CheckDefinition) error                    { return b.err }
func (b fakeLocal) RemoveCheck(string) error                              { return b.err }
func (b fakeLocal) Touch(string, string, string) error                    { return b.err }
func (b fakeLocal) ServiceMaintenance(string, bool, string, string) error { return b.err }
func (b fakeLocal) NodeMaintenance(bool, string, string) error            { return b.err }
func (b fakeLocal) Services() []api.AgentService {
	return []api.AgentService{{ID: "web", ContentHash: "h"}}
}
func (b fakeLocal) Checks() []api.HealthCheck {
	return []api.HealthCheck{{CheckID: "c"}}
}
func (b fakeLocal) Flush(context.Context)                                       {}
func (b fakeLocal) Changed() <-chan struct{}                                    { return nil }
func (b fakeLocal) Health(func(api.AgentService) bool) []api.AgentServiceHealth { return nil }

// backendErrors returns nil and a sample of the errors that a backend can return.
func backendErrors() []error {
	return []error{
		nil, fault.New(fault.Internal, "internal error"), fault.New(fault.NoLeader, fault.TextNoLeader),
		fault.New(fault.Invalid, "invalid request"),
		fault.New(fault.NotFound, "not found"), fault.New(fault.Denied, fault.TextPermissionDenied),
		fault.New(fault.TooLarge, "too large"),
	}
}
