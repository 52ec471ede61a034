package apimodel

import (
	"cmp"
	"encoding/json"
	"math"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"tribune/scenarios/model/mismatch"
)

type query struct {
	ID, Name, Session string
	Token             string // the secret of the token with which it is executed; empty: the caller's
	Template          queryTemplate
	Service           serviceQuery
	DNS               struct{ TTL string }
	indexes
}

type queryTemplate struct {
	Type, Regexp    string
	RemoveEmptyTags bool
}

type serviceQuery struct {
	Service, Near         string
	OnlyPassing           bool
	IgnoreCheckIDs, Tags  []string
	NodeMeta, ServiceMeta map[string]string
	Failover              struct{ Datacenters []string } // the generator names only datacenters that do not exist
}

// queryWrite creates, updates or deletes a query. Each definition has a unique DNS TTL, which identifies it in the log.
// Other clients may choose the same TTL, but not for the same service.
type queryWrite struct {
	verb string
	query
}

func (w queryWrite) signature() string {
	return strings.Join([]string{w.verb, "query", w.ID, w.Service.Service, w.DNS.TTL}, " ")
}

func (w queryWrite) encode() message {
	switch w.verb {
	case "create":
		return message{method: http.MethodPost, path: "/v1/query", body: marshal(w.query)}
	case "update":
		return put("/v1/query/"+w.ID, w.query)
	}
	return message{method: http.MethodDelete, path: "/v1/query/" + w.ID}
}

func (w queryWrite) validate() error {
	if w.verb != "delete" && w.Name == "" && w.Session == "" {
		return apiError("Must be bound to a session")
	}
	return nil
}

func (w queryWrite) apply(s *step) response {
	q := w.query
	old, exists := s.queries[q.ID]
	notFound := refuse("Cannot modify non-existent prepared query: '%s'", q.ID)
	if w.verb == "delete" {
		if !remove(s, s.queries, q.ID) {
			return notFound
		}
		return response{status: http.StatusOK}
	}
	existing, taken := s.queryByName(q.Name)
	_, aliased := s.queries[q.Name]
	switch {
	case w.verb == "update" && !exists && q.Session != "" && s.checkSessionExists(q.Session) != nil:
		return refuse("") // both the query and the session are missing, so accept any error text
	case w.verb == "update" && !exists:
		return notFound
	case q.Session != "" && s.checkSessionExists(q.Session) != nil:
		return refuse("%v", s.checkSessionExists(q.Session))
	case taken && existing.ID != q.ID:
		return refuse("name '%s' aliases an existing query name", q.Name)
	case aliased:
		return refuse("name '%s' aliases an existing query ID", q.Name)
	}
	q.indexes = s.stamp(old.indexes)
	if w.verb == "update" {
		s.queries[q.ID] = q
		return response{status: http.StatusOK}
	}
	q.ID = s.id
	s.queries[q.ID] = q
	return ok(struct{ ID string }{q.ID})
}

func (s state) queryByName(name string) (query, bool) {
	for _, q := range s.queries {
		if name != "" && sameName(q.Name, name) {
			return q, true
		}
	}
	return query{}, false
}

// queryRead reads the query with the given ID, or all queries if id is empty.
type queryRead struct{ id string }

func (r queryRead) encode() message {
	if r.id == "" {
		return message{method: http.MethodGet, path: "/v1/query", shared: true}
	}
	return get("/v1/query/"+r.id, nil)
}

func (r queryRead) apply(s *step) response {
	seesAll := s.access.allows(toWrite("acl", ""))
	found := rows(s.queries, func(q query) bool {
		return q.ID == r.id || r.id == "" && (seesAll || q.Name != "" && s.sees(q))
	})
	for i, q := range found {
		found[i].Token = s.access.redact(q.Token)
	}
	if r.id != "" && len(found) == 0 {
		return fail(http.StatusNotFound, "Query not found")
	}
	return ok(found).withIndex(0)
}

// queryExecute executes or explains the query with a name or an ID.
type queryExecute struct {
	name     string
	explain  bool
	limitOne bool   // send limit=1
	near     string // overrides the query's Near
}

func (e queryExecute) encode() message {
	m := get("/v1/query/"+e.name+"/execute", nil)
	switch {
	case e.explain:
		m.path = "/v1/query/" + e.name + "/explain"
	case e.limitOne:
		m.query = params("near", e.near, "limit", "1")
	default:
		m.query = params("near", e.near)
	}
	m.ignored = metaFields
	return m
}

type queryResult struct {
	Service, Datacenter string
	Nodes               []instance // see unorderedFields and response.distances
	DNS                 struct{ TTL string }
}

func (e queryExecute) apply(s *step) response {
	q, byID := s.findQuery(e.name)
	switch {
	case q.ID == "":
		return fail(http.StatusNotFound, "Query not found")
	case byID && q.Template.Type != "":
		return refuse("prepared query templates can only be resolved up by name, not by ID")
	case e.explain:
		q.Token = s.access.redact(q.Token)
		return ok(struct{ Query query }{q})
	}
	found := slices.DeleteFunc(s.instances(q.Service.Service), func(i instance) bool { return !q.Service.selects(i) })
	found = visible(s, found)
	result := queryResult{Service: q.Service.Service, Datacenter: datacenter, Nodes: found, DNS: q.DNS}
	distances, least := map[string]float64{}, math.Inf(1)
	for _, i := range found {
		d := s.distance(cmp.Or(e.near, q.Service.Near), i.Node.Node)
		distances[fold(i.Node.Node)] = d
		least = min(least, d)
	}
	if !e.limitOne || len(found) == 0 {
		r := ok(result)
		r.distances = distances
		return r
	}
	r := response{status: http.StatusOK}
	for result.Nodes = range slices.Chunk(found, 1) {
		if distances[fold(result.Nodes[0].Node.Node)] == least {
			r.bodies = append(r.bodies, marshal(result))
		}
	}
	return r
}

// checkDistances returns an error unless the instances in the result of a query are sorted by distance. Ties are shuffled.
func checkDistances(body []byte, distances map[string]float64) error {
	if len(distances) < 2 {
		return nil
	}
	var result struct {
		Nodes []struct{ Node struct{ Node string } }
	}
	if err := json.Unmarshal(body, &result); err != nil {
		return err
	}
	for i := 1; i < len(result.Nodes); i++ {
		first, second := result.Nodes[i-1].Node.Node, result.Nodes[i].Node.Node
		if distances[fold(first)] > distances[fold(second)] {
			return mismatch.Got("an instance on %s comes before one on %s", first, second).Want("the nearer one first")
		}
	}
	return nil
}

// findQuery returns the query for an ID or a name, or the zero query.
func (s state) findQuery(name string) (q query, byID bool) {
	if q, byID = s.queries[name]; !byID {
		q = s.resolve(name)
	}
	return q, byID
}

// resolve returns the query with the given name, or else the template whose name is the longest prefix of it.
// A template's variables are interpolated.
func (s state) resolve(name string) query {
	q, found := s.queryByName(name)
	for _, t := range s.queries {
		if !found && t.Template.Type != "" && strings.HasPrefix(fold(name), fold(t.Name)) && len(t.Name) > len(q.Name) {
			q = t
		}
	}
	if q.Template.Type == "" {
		return q
	}
	group := ""
	if m := regexp.MustCompile(q.Template.Regexp).FindStringSubmatch(name); len(m) > 1 {
		group = m[1]
	}
	interpolate := strings.NewReplacer("${name.full}", name, "${name.prefix}", q.Name,
		"${name.suffix}", name[len(q.Name):], "${match(1)}", group).Replace
	tags := q.Service.Tags
	q.Service.Service, q.Service.Tags = interpolate(q.Service.Service), nil
	for _, tag := range tags {
		if tag = interpolate(tag); tag != "" || !q.Template.RemoveEmptyTags {
			q.Service.Tags = append(q.Service.Tags, tag)
		}
	}
	return q
}

func (q serviceQuery) selects(i instance) bool {
	for _, c := range i.Checks {
		if (c.Status == critical || q.OnlyPassing && c.Status != passing) && !slices.Contains(q.IgnoreCheckIDs, c.CheckID) {
			return false
		}
	}
	for _, tag := range q.Tags {
		if tag, excluded := strings.CutPrefix(tag, "!"); hasTag(i.Service.Tags, tag) == excluded {
			return false
		}
	}
	return includes(i.Node.Meta, q.NodeMeta) && includes(i.Service.Meta, q.ServiceMeta)
}

func includes(have, want map[string]string) bool {
	for key, value := range want {
		if have[key] != value {
			return false
		}
	}
	return true
}
