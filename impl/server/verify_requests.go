package server

import (
	"context"

	"tribune/impl/acl"
	"tribune/impl/request"
	"tribune/impl/rpc"
	"tribune/impl/server/replicas"
)

// The requests between the servers for a comparison of their states; see replicas.Replica.

func verifyBegin() request.Method[replicas.BeginRequest, replicas.Beginning] {
	return peerMethod[replicas.BeginRequest, replicas.Beginning]("Raft.VerifyBegin")
}

func verifyDigest() request.Method[replicas.DigestRequest, replicas.Digest] {
	return peerMethod[replicas.DigestRequest, replicas.Digest]("Raft.VerifyDigest")
}

func verifyRemember() request.Method[replicas.RememberRequest, replicas.Findings] {
	return peerMethod[replicas.RememberRequest, replicas.Findings]("Raft.VerifyRemember")
}

func verifyRows() request.Method[replicas.RowsRequest, []replicas.Row] {
	return peerMethod[replicas.RowsRequest, []replicas.Row]("Raft.VerifyRows")
}

func (s *Server) verifyBegin(ctx context.Context, _ *call, req replicas.BeginRequest) (replicas.Beginning, error) {
	return s.verifier.local.Begin(ctx, req)
}

func (s *Server) verifyDigest(ctx context.Context, _ *call, req replicas.DigestRequest) (replicas.Digest, error) {
	return s.verifier.local.Digest(ctx, req)
}

func (s *Server) verifyRemember(ctx context.Context, _ *call, req replicas.RememberRequest) (replicas.Findings, error) {
	return s.verifier.local.Remember(ctx, req)
}

// verifyRows lists only the keys that the operator's token may list. Without TLS, anybody can send this request.
func (s *Server) verifyRows(ctx context.Context, c *call, req replicas.RowsRequest) ([]replicas.Row, error) {
	mayList := func(key string) bool { return c.Permissions.Allows(acl.Key, s.keyNameAccess(), key) }
	return s.verifier.local.Rows(ctx, req, mayList)
}

// replica implements replicas.Replica with these requests.
type replica struct {
	server  *Server // the sender
	address string  // of the recipient; empty for the sender itself
}

func (r replica) Begin(ctx context.Context, req replicas.BeginRequest) (replicas.Beginning, error) {
	return askReplica(ctx, r, verifyBegin(), req)
}

func (r replica) Digest(ctx context.Context, req replicas.DigestRequest) (replicas.Digest, error) {
	return askReplica(ctx, r, verifyDigest(), req)
}

func (r replica) Remember(ctx context.Context, req replicas.RememberRequest) (replicas.Findings, error) {
	return askReplica(ctx, r, verifyRemember(), req)
}

func (r replica) Rows(ctx context.Context, req replicas.RowsRequest) ([]replicas.Row, error) {
	return askReplica(ctx, r, verifyRows(), req)
}

func askReplica[Req, Resp any](ctx context.Context, r replica, m request.Method[Req, Resp], req Req) (Resp, error) {
	if r.address == "" {
		return m.Do(ctx, r.server, req)
	}
	return rpc.Call[Resp](ctx, r.server.client, r.address, m.Name, req)
}
