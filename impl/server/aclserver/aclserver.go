// Package aclserver is a server's part of access control.
//
//   - resolve.go turns a token's secret into its permissions.
//   - handlers.go serves the requests that manage tokens, policies and roles.
//   - methods.go serves those that manage auth methods and binding rules, and login.go logins and logouts.
//   - leader.go has the leader's tasks; initial.go creates the tokens of the configuration.
//   - secondary.go has what differs in a secondary datacenter: replication, and relays to the primary one.
//     refusal.go notices when the primary refuses the replication token, and originals.go then resolves tokens there.
//   - rollout.go keeps ACLs from being used while a server would ignore them.
//
// The server routes and authorizes a request before its handler runs. A handler that takes a store transaction is a
// read, which the server repeats while it blocks.
package aclserver

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"tribune/impl/acl"
	"tribune/impl/acl/agenttoken"
	"tribune/impl/acl/jwtauth"
	"tribune/impl/api"
	"tribune/impl/client/aclcache"
	"tribune/impl/consensus"
	"tribune/impl/fsm"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/request"
	"tribune/impl/server/aclrepl"
	"tribune/impl/store"
)

// Config holds the settings and dependencies of a Service.
type Config struct {
	NodeName   string
	Datacenter string
	DataDir    string
	CacheSize  int // see aclcache.Config.MaxBytes

	// These are the fields of server.ACLConfig.
	Enabled           bool
	DefaultAllow      bool
	DownPolicy        aclcache.DownPolicy
	TTL               time.Duration
	InitialManagement string
	InitialTokens     []InitialToken
	Primary           string
	TokenReplication  bool
	Tokens            *agenttoken.Store

	Logger  *slog.Logger
	State   *store.Store    // the replicated state, for reads
	Servers request.Backend // reaches the leader and other datacenters
	// Commit replicates and applies a command, and returns its index and result. If token is not nil, the state
	// machine checks its permissions.
	Commit func(ctx context.Context, token *aclstate.Token, t fsm.Type, command any) (uint64, any, error)
	// EnableLogin returns an error unless the state may have auth methods.
	EnableLogin func(context.Context) error

	Age       func() time.Duration // an upper bound on the staleness of State
	HasLeader func() bool
	Members   func() []api.Member                // of the gossip pool
	Peers     func() ([]consensus.Server, error) // the raft group without this server
}

// Service holds a server's ACL state outside the store.
type Service struct {
	config       Config
	env          acl.Environment
	unrestricted *acl.Authorizer
	verifier     *jwtauth.Verifier
	// nonEnforcing holds the names of the live servers that ignore ACLs, by address.
	nonEnforcing atomic.Pointer[map[string]string]
	activateMu   sync.Mutex // serializes Activate

	// In a secondary datacenter:
	cache      *aclcache.Cache
	replicator *aclrepl.Replicator
	// distrustsCopies is set while replication would not revoke the copies of global tokens; see refusal.go.
	distrustsCopies   atomic.Bool
	tokenRefused      atomic.Bool // the primary has refused this server's replication token at the last check
	leaderLackedToken bool        // used only by WatchReplicationToken
	originals         originals
}

// New returns the service of a server, also if ACLs are disabled. The caller must close it.
func New(c Config) *Service {
	s := &Service{
		config: c, env: acl.Environment{Datacenter: c.Datacenter, DefaultAllow: c.DefaultAllow},
		unrestricted: acl.Unrestricted(), verifier: jwtauth.New(c.Logger),
	}
	s.nonEnforcing.Store(new(map[string]string))
	if s.Secondary() {
		s.openReplication()
	}
	return s
}

// Close stops the background refreshes of cached tokens and keys, and waits for them.
func (s *Service) Close() {
	s.verifier.Close()
	if s.cache != nil {
		s.cache.Close()
		s.originals.cache.Close()
	}
}

// Unrestricted returns the permissions of a request that needs no token.
func (s *Service) Unrestricted() *acl.Authorizer { return s.unrestricted }
