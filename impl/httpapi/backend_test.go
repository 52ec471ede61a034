package httpapi_test

import (
	"context"
	"log/slog"
	"net/http"

	"tribune/impl/api"
	"tribune/impl/fault"
	"tribune/impl/httpapi"
	"tribune/impl/internal/request"
)

// backend extends fake with canned responses for the other interfaces. These methods return the fake's err.
type backend struct{ *fake }

func listOf[Item any](b backend, item Item) (api.List[Item], error) {
	return api.List[Item]{Items: []Item{item}, QueryMeta: meta}, b.err
}

// newHandler returns the API handler over a fake backend that returns err. ACL and WAN are nil.
func newHandler(err error) http.Handler {
	b := backend{&fake{entries: []api.DirEntry{{Key: "a", Value: []byte("v")}}, err: err}}
	return httpapi.New(httpapi.Config{
		KV: b, Catalog: b, Session: b, Txn: b, Coordinate: b, Query: b, Events: b, Status: b, Agent: b,
		Local: fakeLocal{b}, Authority: b, Operator: fakeOperator{err}, Backend: fakeOperator{err},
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
func (b backend) SessionApply(context.Context, api.SessionApplyRequest) (api.SessionApplyResponse, error) {
	return api.SessionApplyResponse{}, b.err
}
func (b backend) SessionRead(context.Context, api.SessionRequest) (api.List[api.Session], error) {
	return listOf(b, api.Session{})
}
func (b backend) SessionRenew(context.Context, api.SessionRequest) (api.List[api.Session], error) {
	return listOf(b, api.Session{})
}
func (b backend) TxnApply(context.Context, api.TxnRequest) (api.TxnResponse, error) {
	return api.TxnResponse{}, b.err
}
func (b backend) TxnRead(context.Context, api.TxnReadRequest) (api.TxnReadResponse, error) {
	return api.TxnReadResponse{TxnResponse: api.TxnResponse{Errors: []api.TxnError{{What: "no"}}}}, b.err
}
func (b backend) CoordinateUpdate(context.Context, api.CoordinateUpdate) (api.WriteResponse, error) {
	return api.WriteResponse{}, b.err
}
func (b backend) CoordinateNodes(context.Context, api.CoordinateRequest) (api.List[api.NodeCoordinate], error) {
	return listOf(b, api.NodeCoordinate{})
}
func (b backend) CoordinateNode(context.Context, api.CoordinateRequest) (api.List[api.NodeCoordinate], error) {
	return listOf(b, api.NodeCoordinate{})
}
func (b backend) CoordinateDatacenters(context.Context, api.QueryOptions) ([]api.DatacenterCoordinates, error) {
	return nil, b.err
}
func (b backend) QueryApply(context.Context, api.QueryApplyRequest) (api.QueryApplyResponse, error) {
	return api.QueryApplyResponse{}, b.err
}
func (b backend) QueryRead(context.Context, api.QueryRequest) (api.List[api.PreparedQuery], error) {
	return listOf(b, api.PreparedQuery{})
}
func (b backend) QueryExecute(context.Context, api.QueryExecuteRequest) (api.QueryExecuteResponse, error) {
	return api.QueryExecuteResponse{}, b.err
}
func (b backend) QueryExplain(context.Context, api.QueryExecuteRequest) (api.QueryExplainResponse, error) {
	return api.QueryExplainResponse{}, b.err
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

// fakeOperator returns zero values and err for the operator API and all requests without an interface of their own.
type fakeOperator struct{ err error }

func (o fakeOperator) Do(context.Context, *request.Call) error { return o.err }
func (o fakeOperator) RaftConfiguration(context.Context, api.QueryOptions) (api.RaftConfiguration, error) {
	return api.RaftConfiguration{}, o.err
}
func (o fakeOperator) RemovePeer(context.Context, api.RaftPeerRequest) (api.WriteResponse, error) {
	return api.WriteResponse{}, o.err
}
func (o fakeOperator) TransferLeadership(context.Context, api.RaftPeerRequest) (api.WriteResponse, error) {
	return api.WriteResponse{}, o.err
}
func (o fakeOperator) Autopilot(context.Context, api.QueryOptions) (api.AutopilotConfig, error) {
	return api.AutopilotConfig{}, o.err
}
func (o fakeOperator) SetAutopilot(context.Context, api.AutopilotApplyRequest) (api.AutopilotApplyResponse, error) {
	return api.AutopilotApplyResponse{}, o.err
}
func (o fakeOperator) Health(context.Context, api.QueryOptions) (api.GroupHealth, error) {
	return api.GroupHealth{}, o.err
}
func (o fakeOperator) Usage(context.Context, api.QueryOptions) (api.UsageResponse, error) {
	return api.UsageResponse{}, o.err
}
