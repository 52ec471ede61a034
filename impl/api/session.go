package api

import "time"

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
	LockDelay     time.Duration // nanoseconds in JSON
	Behavior      string
	TTL           string // a duration such as "30s"; empty or zero: no limit
	NodeChecks    []string
	ServiceChecks []ServiceCheck
	RaftIndex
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
	WriteOptions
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
