package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"sync"
	"time"

	"tribune/impl/api"
	"tribune/impl/internal/acl"
	"tribune/impl/internal/agenttoken"
	"tribune/impl/internal/authz"
)

// ACL connects the handlers to an agent's access control.
type ACL struct {
	DefaultPolicy string
	DownPolicy    string // applies when the servers cannot resolve a token (acl.down_policy)
	// Authorize resolves a secret for the routes that the agent serves itself.
	Authorize     func(ctx context.Context, secret string) (*acl.Authorizer, error)
	DefaultToken  func() string
	SetToken      func(kind agenttoken.Kind, secret string) error
	Registrations RegistrationRights
	// ListEvents is Events.EventList for the events that a token may see.
	ListEvents func(context.Context, *acl.Authorizer, api.EventListRequest) (api.List[api.UserEvent], error)
}

// RegistrationRights authorizes changes to the agent's own services and checks.
type RegistrationRights interface {
	MayAddService(*acl.Authorizer, api.ServiceDefinition) error
	MayAddCheck(*acl.Authorizer, api.CheckDefinition) error
	MayChangeService(a *acl.Authorizer, id string) error
	MayChangeCheck(a *acl.Authorizer, id string) error
}

// A right is what a route requires of a token.
type right int

const (
	public    right = iota + 1 // nothing; the token is not even resolved
	byServers                  // the handler passes the token on, and the servers check it
	byHandler                  // depends on the object; the handler consults rightsOf
	agentRead
	agentWrite
	nodeWrite
	operatorRead
	operatorWrite
	aclRead
)

func (r right) check(a *acl.Authorizer, node string) error {
	switch r {
	case byHandler:
		return nil
	case agentRead:
		return a.Check(acl.Agent, acl.Read, node)
	case agentWrite:
		return a.Check(acl.Agent, acl.Write, node)
	case nodeWrite:
		return a.Check(acl.Node, acl.Write, node)
	case operatorRead:
		return a.Check(acl.Operator, acl.Read, "")
	case operatorWrite:
		return a.Check(acl.Operator, acl.Write, "")
	case aclRead:
		return a.Check(acl.ACL, acl.Read, "")
	}
	return errors.New("the route does not declare a required ACL right")
}

// Keys of a request's context.
type (
	defaultTokenKey struct{}
	rightsKey       struct{}
)

// token returns the ACL token of a request or, if it has none, the agent's default token.
func token(r *http.Request, q url.Values) string {
	if secret := explicitToken(r, q); secret != "" {
		return secret
	}
	secret, _ := r.Context().Value(defaultTokenKey{}).(string)
	return secret
}

// rightsOf returns the rights of a request to a route that is checked byHandler.
func rightsOf(r *http.Request) *acl.Authorizer {
	return r.Context().Value(rightsKey{}).(*acl.Authorizer)
}

func withRights(ctx context.Context, r *http.Request, a *acl.Authorizer) *http.Request {
	return r.WithContext(context.WithValue(ctx, rightsKey{}, a))
}

// RightsOf resolves the token of a request that is served outside this package.
func (c *ACL) RightsOf(r *http.Request) (*acl.Authorizer, error) {
	return c.Authorize(r.Context(), cmp.Or(explicitToken(r, r.URL.Query()), c.DefaultToken()))
}

func (c *ACL) defaultPolicy() string {
	if c == nil {
		return "allow"
	}
	return c.DefaultPolicy
}

// serveAuthorized runs the handler of e if the request's token has the right that e declares. If the token's
// rights change while the handler blocks, an unsent result is discarded and the request is authorized and run again.
func (s *server) serveAuthorized(e endpoint, w http.ResponseWriter, r *http.Request, q url.Values) (any, error) {
	if s.ACL != nil {
		if secret := s.ACL.DefaultToken(); secret != "" {
			r = r.WithContext(context.WithValue(r.Context(), defaultTokenKey{}, secret))
		}
	}
	switch {
	case e.right == public || e.right == byServers:
		return e.handle(w, r)
	case s.ACL == nil:
		return e.handle(w, withRights(r.Context(), r, acl.Unrestricted()))
	}
	secret := token(r, q)
	blocks := r.Method == http.MethodGet && (q.Has("index") || q.Has("hash") || e.path == "/v1/agent/monitor")
	for {
		a, err := s.ACL.Authorize(r.Context(), secret)
		if err == nil {
			err = e.right.check(a, s.Agent.Identity().NodeName)
		}
		if err != nil {
			return nil, err
		}
		if !blocks {
			return e.handle(w, withRights(r.Context(), r, a))
		}
		ctx, stop := s.ACL.watchRights(r.Context(), secret, a)
		v, err := e.handle(w, withRights(ctx, r, a))
		stop()
		if sent := v == nil && err == nil; sent || s.ACL.rightsUnchanged(r.Context(), secret, a) {
			return v, err
		}
	}
}

// recheckInterval is how often the token of a blocking request is resolved again.
const recheckInterval = time.Second

// rightsUnchanged reports whether secret still resolves to the token of a, with the same Authorizer.Version.
func (c *ACL) rightsUnchanged(ctx context.Context, secret string, a *acl.Authorizer) bool {
	latest, err := c.Authorize(ctx, secret)
	return err == nil && latest.Version() == a.Version() && latest.Accessor() == a.Accessor()
}

// watchRights returns a context that is canceled once rightsUnchanged, polled every recheckInterval, is false.
func (c *ACL) watchRights(ctx context.Context, secret string, a *acl.Authorizer) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		defer cancel()
		for unchanged := true; unchanged; unchanged = c.rightsUnchanged(ctx, secret, a) {
			select {
			case <-ctx.Done():
				return
			case <-time.After(recheckInterval):
			}
		}
	})
	return ctx, func() {
		cancel()
		watcher.Wait()
	}
}

// authorizeRegistration calls authorize, a method of RegistrationRights, if ACLs are enabled.
func authorizeRegistration[Subject any](c *ACL, r *http.Request,
	authorize func(RegistrationRights, *acl.Authorizer, Subject) error, subject Subject) error {
	if c == nil {
		return nil
	}
	return authorize(c.Registrations, rightsOf(r), subject)
}

// visibleOnly returns the items that the request's token may see.
func visibleOnly[Item any](w http.ResponseWriter, r *http.Request, items []Item,
	visible func(*acl.Authorizer, *Item) bool) []Item {
	var meta api.QueryMeta
	items = authz.Filter(rightsOf(r), &meta, items, visible)
	writeFiltered(w, meta)
	return items
}

func writeFiltered(w http.ResponseWriter, m api.QueryMeta) {
	if m.ResultsFilteredByACLs {
		w.Header().Set("X-Consul-Results-Filtered-By-Acls", "true")
	}
}

func memberVisible(a *acl.Authorizer, m *api.Member) bool {
	return a.Allows(acl.Node, acl.Read, m.Name)
}

func agentServiceVisible(a *acl.Authorizer, s *api.AgentService) bool {
	return a.Allows(acl.Service, acl.Read, s.Service)
}
