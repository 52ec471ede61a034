package server

import (
	"cmp"
	"context"
	"time"

	"github.com/hashicorp/go-uuid"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/fsm"
	"tribune/impl/fsm/authz"
	"tribune/impl/fsm/session"
	"tribune/impl/store"
)

// maxTTL is Consul's limit.
const maxTTL = 24 * time.Hour

func (s *Server) prepareSession(_ *call, r *api.SessionApplyRequest) error {
	if r.Op != api.SessionCreate {
		return nil
	}
	return checkSession(&r.Session, s.config.Times.SessionTTLMin)
}

func (s *Server) sessionApply(ctx context.Context, c *call,
	r api.SessionApplyRequest) (api.SessionApplyResponse, error) {
	if c.Permissions.Enforcing() && r.Op != api.SessionCreate {
		// Any token may destroy a session that no longer exists, so such a request must not grow the raft log.
		if found, err := session.Find(s.fsm.Store().Read(), r.Session.ID); found == nil {
			return api.SessionApplyResponse{ID: r.Session.ID}, cmp.Or(err, s.confirm(ctx, c.ended))
		}
	}
	_, _, err := s.commitAs(ctx, c, fsm.SessionType, &r)
	return api.SessionApplyResponse{ID: r.Session.ID}, err
}

// checkSession validates a new session, sets its defaults and ID, and clamps its lock-delay. Its validation
// errors are of kind fault.Internal, since Consul responds to them with status 500.
func checkSession(sess *api.Session, minTTL time.Duration) error {
	if sess.Node == "" {
		return fault.New(fault.Internal, "Must provide Node")
	}
	switch sess.Behavior = cmp.Or(sess.Behavior, api.SessionRelease); sess.Behavior {
	case api.SessionRelease, api.SessionDelete:
	default:
		return fault.New(fault.Internal, "Invalid Behavior setting '%s'", sess.Behavior)
	}
	if sess.TTL != "" {
		ttl, err := time.ParseDuration(sess.TTL)
		if err != nil {
			return fault.New(fault.Internal, "Session TTL '%s' invalid: %w", sess.TTL, err)
		}
		if ttl != 0 && (ttl < minTTL || ttl > maxTTL) {
			return fault.New(fault.Internal, "Invalid Session TTL '%d', must be between [%v=%v]", ttl, minTTL, maxTTL)
		}
	}
	sess.LockDelay = min(max(sess.LockDelay, 0), api.MaxLockDelay)
	if sess.ID != "" {
		return nil // already chosen, normally by a server that forwarded the request
	}
	var err error
	sess.ID, err = uuid.GenerateUUID()
	return err
}

// sessionRead lists the requested sessions.
func (s *Server) sessionRead(ctx context.Context, c *call, r api.SessionRequest) (api.List[api.Session], error) {
	var resp api.List[api.Session]
	err := s.run(ctx, c, &resp.QueryMeta,
		func(tx *store.Txn, ws store.WatchSet) (index uint64, found bool, err error) {
			index, resp.Items, err = session.Read(tx, ws, r)
			resp.Items = authz.Filter(c.Permissions, &resp.QueryMeta, resp.Items, authz.SessionVisible)
			return index, len(resp.Items) > 0, err
		})
	return resp, err
}

// sessionRenew restarts the TTL of a session and returns the session, or none if it has ended. While an
// expired session is being destroyed, and briefly afterwards, it returns fault.Unknown, and the request is retried.
// A leader that was paused must not renew a session that another leader has ended, so, unlike in Consul, it
// confirms its leadership first.
func (s *Server) sessionRenew(ctx context.Context, c *call, r api.SessionRequest) (api.List[api.Session], error) {
	if err := s.confirm(ctx, c.ended); err != nil {
		return api.List[api.Session]{}, err
	}
	found, err := s.duties.RenewSession(r.ID)
	if err != nil || found == nil {
		return api.List[api.Session]{}, err
	}
	return api.List[api.Session]{Items: []api.Session{*found}}, nil
}
