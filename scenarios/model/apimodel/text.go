package apimodel

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"tribune/scenarios/model/aclmodel"
)

// Text is a request as a client sends it.
type Text struct {
	Line  string // the method and the target, such as "GET /v1/kv/a?raw"
	Body  string
	Token string // empty: the management token
}

// Text returns the text of r.
func (r Request) Text() Text {
	m, u := r.encode()
	return Text{m.method + " " + u.String(), string(m.body), cmp.Or(m.token, r.caller.secret)}
}

// UsesCachedToken reports whether a client agent would authorize r with permissions that may be outdated.
func (r Request) UsesCachedToken() bool { return r.request.encode().cached }

// Parse is the inverse of [Request.Text]. It reports false for a request that the model does not describe.
func (q *Sequence) Parse(t Text) (Request, bool) {
	method, target, _ := strings.Cut(t.Line, " ")
	u, err := url.Parse(target)
	if err != nil {
		return Request{}, false
	}
	m := message{method: method, path: u.Path, query: u.Query(), body: []byte(t.Body), token: t.Token}
	var r Request
	if m.query.Has(Stale) != m.query.Has(Consistent) {
		r.mode = m.firstParam(Stale, Consistent)
		m.query.Del(r.mode)
	}
	if m.query.Get("dc") == datacenter {
		m.query.Del("dc")
	}
	if r.request = q.fixed[m.key()]; r.request == nil {
		if r.request = m.parse(); r.request == nil || !sameParams(m.query, r.request.encode().query) {
			return Request{}, false
		}
	}
	switch {
	case m.isUnprintable():
		r.request = unprintable{r.request}
	case t.Token != "" && m.path != "/v1/acl/token/self":
		all := append([]caller{anonymous}, callers...)
		i := slices.IndexFunc(all, func(c caller) bool { return c.secret == t.Token })
		if i < 0 {
			return Request{}, false
		}
		r.caller = all[i]
	}
	return r, true
}

func sameParams(given, understood url.Values) bool {
	understood.Del("dc")
	return maps.EqualFunc(given, understood, slices.Equal)
}

// key identifies a message among the stateless and the protected requests.
func (m message) key() string { return m.method + m.path + "?" + m.query.Encode() + string(m.body) }

// firstParam returns the first of these query parameters that m has, or "".
func (m message) firstParam(names ...string) string {
	if i := slices.IndexFunc(names, m.query.Has); i >= 0 {
		return names[i]
	}
	return ""
}

// number returns a query parameter, or 0 if it is no number.
func (m message) number(name string) uint64 {
	n, _ := strconv.ParseUint(m.query.Get(name), 10, 64)
	return n
}

func isMarked(name string) bool { return strings.Contains(fold(name), Marker) }

// withBody completes r with the body of m. It returns nil unless that has only known fields and mentions Marker.
func withBody[R request](m message, r R) request {
	d := json.NewDecoder(bytes.NewReader(m.body))
	d.DisallowUnknownFields()
	if d.Decode(&r) != nil || !isMarked(string(m.body)) {
		return nil
	}
	return r
}

// parse returns the request that encodes itself as m, or nil.
func (m message) parse() request {
	part, rest, _ := strings.Cut(strings.TrimPrefix(m.path, "/v1/"), "/")
	route, name, _ := strings.Cut(rest, "/")
	switch m.method + " " + part + "/" + route {
	case "PUT txn/":
		return m.parseTxn()
	case "PUT catalog/register":
		return withBody(m, register{})
	case "PUT catalog/deregister":
		return withBody(m, deregister{})
	case "PUT session/create":
		return withBody(m, sessionCreate{})
	case "PUT session/destroy":
		return sessionDestroy{name}
	case "PUT session/renew":
		return sessionRenew{name}
	case "GET session/info", "GET session/list":
		return sessionRead{id: name}
	case "GET session/node":
		return sessionRead{node: name}
	case "PUT coordinate/update":
		return withBody(m, coordinate{})
	case "GET coordinate/nodes", "GET coordinate/node":
		if name == "" || isMarked(name) {
			return coordinateRead{name}
		}
	case "POST internal/acl":
		return m.parseAuthorize()
	}
	switch {
	case part == "kv" && strings.HasPrefix(rest, KeyPrefix):
		return m.parseKV(rest)
	case part == "query":
		return m.parseQuery(route, name)
	case part == "acl":
		return m.parseACL(route, name)
	case m.path == autopilotPath && m.method == http.MethodGet:
		return autopilotRead{}
	case m.path == autopilotPath && m.query.Has("cas"):
		return withBody(m, autopilotWrite{cas: new(m.number("cas"))})
	case m.path == autopilotPath:
		return withBody(m, autopilotWrite{})
	}
	return m.parseCatalogRead(part+"/"+strings.TrimSuffix(rest, name), name)
}

func (m message) parseKV(key string) request {
	if m.method == http.MethodGet {
		return kvRead{key, m.firstParam("raw", "recurse", "keys"), m.query.Get("separator")}
	}
	verb, known := map[string]string{
		"PUT ": "set", "PUT cas": "cas", "PUT acquire": "lock", "PUT release": "unlock",
		"DELETE ": "delete", "DELETE cas": "delete-cas", "DELETE recurse": "delete-tree",
	}[m.method+" "+m.firstParam("cas", "acquire", "release", "recurse")]
	if !known {
		return nil
	}
	return kvWrite{verb, key, m.body, m.number("flags"), m.number("cas"), m.query.Get("acquire") + m.query.Get("release")}
}

func (m message) parseTxn() request {
	t, _ := withBody(m, txn{}).(txn)
	writes := slices.ContainsFunc(t, func(op txnOp) bool {
		verb := "delete" // of a session
		switch {
		case op.KV != nil:
			verb = op.KV.Verb
		case op.Node != nil:
			verb = op.Node.Verb
		case op.Service != nil:
			verb = op.Service.Verb
		case op.Check != nil:
			verb = op.Check.Verb
		}
		return !strings.HasPrefix(verb, "get") && !strings.HasPrefix(verb, "check-")
	})
	switch {
	case len(t) == 0, slices.Contains(t, txnOp{}):
		return nil
	case writes:
		return txnWrite{t}
	}
	return t
}

func (m message) parseCatalogRead(route, name string) request {
	isOwn := name == "" || isMarked(name) || slices.Contains(nodeIDs, name) || route == "health/state/"
	if m.method != http.MethodGet || filters[route] == "" || !isOwn {
		return nil
	}
	q := m.query
	return catalogRead{
		route: route, name: name, tags: q["tag"], rack: strings.TrimPrefix(q.Get("node-meta"), "rack:"), near: q.Get("near"),
		passing: q.Has("passing"), effective: q.Has("effective"), filtered: q.Has("filter"),
	}
}

func (m message) parseQuery(id, action string) request {
	switch {
	case m.method == http.MethodPost:
		return withBody(m, queryWrite{verb: "create"})
	case m.method == http.MethodPut:
		return withBody(m, queryWrite{"update", query{ID: id}})
	case m.method == http.MethodDelete:
		return queryWrite{"delete", query{ID: id}}
	case action == "":
		return queryRead{id}
	}
	return queryExecute{id, action == "explain", m.query.Has("limit"), m.query.Get("near")}
}

// isBuiltIn reports whether the end of a path names a token or policy that every cluster has, and the model has not.
func isBuiltIn(id string) bool {
	return strings.HasPrefix(id, "00000000-0000-0000-0000-") || id == "name/global-management" || strings.HasPrefix(id, "name/builtin/")
}

func (m message) parseACL(kind, id string) request {
	if m.method == http.MethodGet && isBuiltIn(id) {
		return nil
	}
	t := aclTarget{kind, id, m.number("cas")}
	switch m.method + " " + kind {
	case "GET policies", "GET roles", "GET tokens":
		return aclList{kind, m.query.Get("policy"), m.query.Get("role"), m.query.Get("servicename")}
	case "GET policy", "GET role":
		if name, byName := strings.CutPrefix(id, "name/"); byName {
			return aclGet{kind, link{Name: name}}
		}
		return aclGet{kind, link{ID: id}}
	case "GET token":
		if id != "self" {
			return tokenGet{accessor: id, expanded: m.query.Has("expanded")}
		} else if m.token != "" {
			return tokenGet{secret: m.token}
		}
	case "DELETE policy", "DELETE role", "DELETE token":
		return aclDelete{kind, id}
	case "PUT policy":
		if w, valid := withBody(m, policyWrite{aclTarget: t}).(policyWrite); valid {
			if w.rules, valid = aclmodel.Parse(w.Rules); valid {
				return w
			}
		}
	case "PUT role":
		return withBody(m, roleWrite{aclTarget: t})
	case "PUT token":
		original, isClone := strings.CutSuffix(id, "/clone")
		if c := (tokenClone{id: original}); isClone && json.Unmarshal(m.body, &c) == nil {
			return c
		}
		return withBody(m, tokenWrite{aclTarget: t})
	}
	return nil
}

func (m message) parseAuthorize() request {
	var all []authorization
	if json.Unmarshal(m.body, &all) != nil {
		return nil
	}
	var r authorizeRead
	for _, a := range all {
		level, tree := strings.CutSuffix(a.Access, "-prefix")
		r = append(r, permission{Resource: a.Resource, Name: a.Segment, Level: aclmodel.ParseLevel(level), Tree: tree})
	}
	return r
}
