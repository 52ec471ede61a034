// Package release gives the checks of a run one view of the agents of two releases: the current one, and the earlier
// one that package scenarios/plan/earlier links into the binary.
//
//   - release.go: the view, and the current release.
//   - earlier.go: the earlier release; linked.go: its imports.
package release

import (
	"context"
	"time"

	"tribune/impl/agent"
	"tribune/impl/api"
	"tribune/impl/consensus"
	"tribune/impl/store"
)

// Agent is a running agent of either release.
type Agent interface {
	Run(context.Context) error
	Leave(context.Context) error
	Advertise() string
	Members() []api.Member
	Coordinate() *api.Coordinate // nil if it has none
	Local() Local

	// Only servers support the following methods.

	MembersWAN() []api.Member
	Raft() Raft
	// State returns the replicated state with its digest, both in the form of the current release.
	State() (digest string, tables *store.Txn, err error)
}

// Local is the part of a local.State that the checks read.
type Local interface {
	Node() api.Node
	Services() []api.AgentService
	Checks() []api.HealthCheck
	InSync() bool
}

// Raft is the part of a consensus.Node that the checks read.
type Raft interface {
	Status() consensus.Status
	Vote() consensus.Vote
	Servers() ([]consensus.Server, error)
	Entry(index uint64) (consensus.Entry, error)
	Opened() time.Time
	Closed() bool
	// Capture calls f while the state machine has applied exactly the entries up to index. It does not call f if
	// it cannot tell that index now.
	Capture(f func(index uint64))
}

// Current returns the view of an agent of the current release.
func Current(a *agent.Agent) Agent { return current{a} }

type current struct{ *agent.Agent }

func (a current) Local() Local             { return a.Agent.Local() }
func (a current) MembersWAN() []api.Member { return a.Server().MembersWAN() }
func (a current) Raft() Raft               { return a.Server().Raft() }

func (a current) State() (string, *store.Txn, error) {
	tables := a.Server().ReadState()
	digest, err := a.Server().StateDigest()
	return digest, tables, err
}
