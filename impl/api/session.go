package api

import (
	"slices"
	"time"
)

// The behaviors of a session: whether its locked keys are released or deleted when it ends.
const (
	SessionRelease = "release"
	SessionDelete  = "delete"
)

// Session is a session (Consul API: Sessions). It ends when one of its checks turns critical or is
// removed, when its node is removed, when it is not renewed for twice its TTL (a new leader
// restarts this timer), and when it is destroyed.
type Session struct {
	ID            string
	Name          string
	Node          string
	LockDelay     time.Duration // nanoseconds in JSON; at most MaxLockDelay of it takes effect
	Behavior      string
	TTL           string // a duration such as "30s"; empty or zero: no limit
	NodeChecks    []string
	ServiceChecks []ServiceCheck
	// Checks is the predecessor of NodeChecks; the session depends on both. A request sets it through
	// SessionApplyRequest.AsGiven.
	Checks []string `codec:",omitempty" json:",omitempty"`
	RaftIndex
}

// MaxLockDelay is the longest lock-delay.
const MaxLockDelay = time.Minute

// CheckIDs returns the checks that the session depends on, each once.
func (s Session) CheckIDs() []string {
	ids := slices.Concat(s.Checks, s.NodeChecks)
	for _, c := range s.ServiceChecks {
		ids = append(ids, c.ID)
	}
	return appendNew(nil, ids)
}

// Normalized returns an equivalent session without Checks and with a LockDelay of at most MaxLockDelay, as servers of
// release 0.1.0 need it.
func (s Session) Normalized() Session {
	s.NodeChecks, s.Checks = appendNew(slices.Clip(s.NodeChecks), s.Checks), nil
	s.LockDelay = min(s.LockDelay, MaxLockDelay)
	return s
}

// appendNew appends the IDs that list does not have yet.
func appendNew(list, ids []string) []string {
	listed := map[string]bool{}
	for _, id := range list {
		listed[id] = true
	}
	for _, id := range ids {
		if !listed[id] {
			listed[id] = true
			list = append(list, id)
		}
	}
	return list
}

// ServiceCheck names a check of a service.
type ServiceCheck struct {
	ID        string
	Namespace string
}

// SessionOp is the operation of a session command.
type SessionOp string

// The session commands.
const (
	SessionCreate  SessionOp = "create"
	SessionDestroy SessionOp = "destroy"
)

// SessionApplyRequest creates a session, or destroys the session with its ID.
type SessionApplyRequest struct {
	Op      SessionOp
	Session Session
	// AsGiven, if set, replaces the same fields of a new Session. Until all servers run release 0.2.0 it is ignored,
	// so Session must be equivalent; see Session.Normalized.
	AsGiven *SessionAsGiven `codec:",omitempty"`
	WriteOptions
}

// SessionAsGiven holds the fields of a session that Session.Normalized changes.
type SessionAsGiven struct {
	Checks, NodeChecks []string
	LockDelay          time.Duration
}

// SessionApplyResponse has the ID of the session.
type SessionApplyResponse struct {
	ID string
}

// SessionRequest reads sessions: by ID, by node, or all. With MethodSessionRenew, it renews the
// session with the given ID.
type SessionRequest struct {
	ID   string
	Node string
	QueryOptions
}

// MinSessionTTL is the default lower limit on the TTL of a session.
const MinSessionTTL = 10 * time.Second
