package server

import (
	"context"

	"tribune/impl/consensus"
	"tribune/impl/internal/overview"
	"tribune/impl/internal/request"
	"tribune/impl/rpc"
)

// Requests among the servers of one raft group.
const (
	methodGroup    = "Raft.Group"
	methodTerm     = "Raft.Term"
	methodClaim    = "Raft.Claim"
	methodProgress = "Raft.Progress"
)

// nothing is an empty request.
type nothing struct{}

// peerMethod declares a question that a server asks another one about that server itself.
func peerMethod[Req, Resp any](name string) request.Method[Req, Resp] {
	return request.Method[Req, Resp]{Name: name, Kind: request.Read, AnyServer: true, ServersOnly: true}
}

// table pairs each request with its handler.
func (s *Server) table() []endpoint {
	return []endpoint{
		handle(request.Register(), s.register, s.prepareRegister),
		handle(request.Deregister(), s.deregister, prepareDeregister),
		handle(request.Nodes(), s.nodes),
		handle(request.Services(), s.services),
		handle(request.ServiceNodes(), s.serviceNodes),
		handle(request.NodeServices(), s.nodeServices),
		handle(request.NodeChecks(), s.nodeChecks),
		handle(request.ServiceChecks(), s.serviceChecks),
		handle(request.ChecksInState(), s.checksInState),
		handle(request.HealthOfService(), s.healthOfService),

		handle(request.KVGet(), s.kvGet),
		handle(request.KVKeys(), s.kvKeys),
		handle(request.KVApply(), s.kvApply, s.prepareKV),
		handle(request.TxnApply(), s.txnApply),
		handle(request.TxnRead(), s.txnRead),

		handle(request.SessionApply(), s.sessionApply, s.prepareSession),
		handle(request.SessionRead(), s.sessionRead),
		handle(request.SessionRenew(), s.sessionRenew),

		handle(request.QueryApply(), s.queryApply, prepareQuery),
		handle(request.QueryRead(), s.queryRead),
		handle(request.QueryExecute(), s.queryExecute),
		handle(request.QueryExplain(), s.queryExplain),
		handle(request.QueryFailover(), s.queryFailover),

		handle(request.Datacenters(), s.datacenters),
		handle(request.EventFire(), s.eventFire),
		handle(request.WANProbe(), s.wanProbe),

		handle(request.CoordinateUpdate(), s.coordinateUpdate),
		handle(request.CoordinateBatch(), s.coordinateBatch),
		handle(request.CoordinateNodes(), s.coordinateNodes),
		handle(request.CoordinateNode(), s.coordinateNode),
		handle(request.CoordinateDatacenters(), s.coordinateDatacenters),

		handle(request.OverviewProblems(), summarize(s, overview.Problems)),
		handle(request.OverviewServices(), summarize(s, overview.Services)),
		handle(request.OverviewInstances(), summarize(s, overview.Instances)),
		handle(request.OverviewNodes(), summarize(s, overview.Nodes)),
		handle(request.OverviewSessions(), summarize(s, overview.Sessions)),

		handle(request.SnapshotSave(), s.snapshotSave),
		handle(request.SnapshotRestore(), s.snapshotRestore),

		handle(request.CARoots(), s.caRoots),
		handle(request.CASign(), s.caSign),
		handle(request.AutoEncryptSign(), s.signAgentCert, s.prepareAgentCert),
		handle(request.Keyring(), s.keyring),

		handle(request.RaftLeader(), s.raftLeader),
		handle(request.RaftPeers(), s.raftPeers),
		handle(request.RaftConfiguration(), s.raftConfiguration),
		handle(request.RemovePeer(), s.removePeer),
		handle(request.TransferLeadership(), s.transferLeadership),
		handle(request.Autopilot(), s.autopilot),
		handle(request.SetAutopilot(), s.setAutopilot),
		handle(request.GroupHealth(), s.groupHealth),
		handle(request.Usage(), s.usage),

		handle(peerMethod[nothing, []consensus.Server](methodGroup), s.group).duringStart(),
		handle(peerMethod[nothing, vote](methodTerm), s.term).duringStart(),
		handle(peerMethod[claim, claim](methodClaim), s.claimed).duringStart(),
		handle(peerMethod[nothing, progress](methodProgress), s.progress).duringStart(),
	}
}

// endpoint is a row of the table, with the types of request and response erased.
type endpoint struct {
	request.Spec
	early   bool // served while the server is still starting
	prepare func(*call) error
	execute func(context.Context, *call) error
	expose  func(*Server, origin) rpc.Method
}

// handle returns a row of the table. The handler runs on the server that the request is routed to.
// The functions prepare validate and complete the request on each server of its datacenter that it
// passes, so that an invalid one does not wait for a leader.
func handle[Req, Resp any](
	m request.Method[Req, Resp],
	handler func(context.Context, *call, Req) (Resp, error),
	prepare ...func(*call, *Req) error,
) endpoint {
	e := endpoint{Spec: request.Spec(m)}
	e.prepare = func(c *call) error {
		for _, f := range prepare {
			if err := f(c, c.Request.(*Req)); err != nil {
				return err
			}
		}
		return nil
	}
	e.execute = func(ctx context.Context, c *call) error {
		resp, err := handler(ctx, c, *c.Request.(*Req))
		if err == nil { // a retry must not find a partial response
			*c.Response.(*Resp) = resp
		}
		return err
	}
	e.expose = func(s *Server, from origin) rpc.Method {
		return rpc.Handle(from.prefix()+m.Name, func(ctx context.Context, req Req) (Resp, error) {
			var resp Resp
			err := s.dispatch(ctx, m.NewCall(&req, &resp), from)
			return resp, err
		})
	}
	return e
}

func (e endpoint) duringStart() endpoint {
	e.early = true
	return e
}

// serve starts to answer the requests of the table on the server port.
func (s *Server) serve() {
	var methods []rpc.Method
	s.endpoints = map[string]*endpoint{}
	for _, e := range s.table() {
		s.endpoints[e.Name] = &e
		methods = append(methods, e.expose(s, fromAgent), e.expose(s, fromFollower), e.expose(s, fromRemote))
	}
	s.rpc = rpc.Serve(s.port, methods...)
}
