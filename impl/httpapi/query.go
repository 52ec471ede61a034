package httpapi

import (
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/limit"
	"tribune/impl/request"
)

// queryAPI has the endpoints for prepared queries.
type queryAPI struct {
	backend request.Backend
	Agent   Agent
}

// endpoints returns these handlers' entries in the routing table.
func (s queryAPI) endpoints() []endpoint {
	return []endpoint{
		{"/v1/query", []string{"GET", "POST"}, byServers, s.collection},
		{queryPath, queryMethods(queryPath), byServers, s.item},
	}
}

// queryPath is the prefix of /v1/query/ID, /v1/query/NAME/execute and /v1/query/NAME/explain.
const queryPath = "/v1/query/"

// queryMethods returns the methods of a path below queryPath. Only GET executes or explains a
// query.
func queryMethods(path string) []string {
	name := strings.TrimPrefix(path, queryPath)
	if strings.HasSuffix(name, "/execute") || strings.HasSuffix(name, "/explain") {
		return []string{"GET"}
	}
	return []string{"GET", "PUT", "DELETE"}
}

func (s queryAPI) collection(w http.ResponseWriter, r *http.Request) (any, error) {
	if r.Method == http.MethodPost {
		resp, err := s.apply(r, api.QueryCreate, "")
		return map[string]string{"ID": resp.ID}, err
	}
	return s.read(w, r, "")
}

func (s queryAPI) item(w http.ResponseWriter, r *http.Request) (any, error) {
	id := strings.TrimPrefix(r.URL.Path, queryPath)
	name, execute := strings.CutSuffix(id, "/execute")
	explain := false
	if !execute {
		name, explain = strings.CutSuffix(id, "/explain")
	}
	if name == "" {
		return nil, fault.New(fault.Invalid, "Missing query ID")
	}
	var err error
	switch {
	case r.Method == http.MethodPut:
		_, err = s.apply(r, api.QueryUpdate, id)
	case r.Method == http.MethodDelete:
		_, err = s.apply(r, api.QueryDelete, id)
	case execute:
		return s.execute(w, r, name)
	case explain:
		return s.explain(w, r, name)
	default:
		return s.read(w, r, id)
	}
	return respondEmpty(w, err)
}

func (s queryAPI) apply(r *http.Request, op api.QueryOp, id string) (api.QueryApplyResponse, error) {
	q := r.URL.Query()
	req := api.QueryApplyRequest{Op: op, WriteOptions: api.WriteOptions{Datacenter: datacenter(q), Token: token(r, q)}}
	if op != api.QueryDelete {
		if err := decode(r, &req.Query); err != nil && (op == api.QueryCreate || !errors.Is(err, io.EOF)) {
			return api.QueryApplyResponse{}, err
		}
		// The servers refuse such a name too, but with Consul's status for an invalid query.
		if err := limit.Names("query name", req.Query.Name); err != nil {
			return api.QueryApplyResponse{}, err
		}
	}
	if op != api.QueryCreate {
		req.Query.ID = id
	}
	return request.QueryApply().Do(r.Context(), s.backend, req)
}

func (s queryAPI) read(w http.ResponseWriter, r *http.Request, id string) (any, error) {
	o, err := options(r)
	if err != nil {
		return nil, err
	}
	resp, err := request.QueryRead().Do(r.Context(), s.backend, api.QueryRequest{ID: id, QueryOptions: o})
	return listResponse(w, resp, err)
}

// executeRequest reads the parameters of a request to execute or explain a query.
func (s queryAPI) executeRequest(r *http.Request, name string) (api.QueryExecuteRequest, error) {
	o, err := options(r)
	req := api.QueryExecuteRequest{QueryIDOrName: name, Source: source(r, s.Agent),
		Agent: s.Agent.Identity().NodeName, QueryOptions: o}
	if err != nil {
		return req, err
	}
	q := r.URL.Query()
	if limit := q.Get("limit"); limit != "" {
		if req.Limit, err = strconv.Atoi(limit); err != nil {
			return req, fault.New(fault.Internal, "Bad limit: %w", err)
		}
	}
	if v := q.Get("connect"); v != "" {
		if req.Connect, err = strconv.ParseBool(v); err != nil {
			return req, fault.New(fault.Internal, "Error parsing 'connect' value: %w", err)
		}
	}
	return req, nil
}

// queryExecuteResponse is the result of an execution.
type queryExecuteResponse struct {
	api.QueryResult
	PeerName string // always empty, since cluster peering is not supported
	metaInBody
}

// queryExplainResponse holds the prepared query that a name resolves to.
type queryExplainResponse struct {
	Query api.PreparedQuery
	metaInBody
}

func (s queryAPI) execute(w http.ResponseWriter, r *http.Request, name string) (any, error) {
	req, err := s.executeRequest(r, name)
	if err != nil {
		return nil, err
	}
	resp, err := request.QueryExecute().Do(r.Context(), s.backend, req)
	writeMeta(w, resp.QueryMeta)
	if err != nil {
		return nil, err
	}
	resp.Nodes = nonNil(resp.Nodes)
	for i, instance := range resp.Nodes {
		service := withMeshObjects(*instance.Service)
		resp.Nodes[i].Service = &service
	}
	return queryExecuteResponse{QueryResult: resp.QueryResult, metaInBody: bodyMeta(resp.QueryMeta)}, nil
}

func (s queryAPI) explain(w http.ResponseWriter, r *http.Request, name string) (any, error) {
	req, err := s.executeRequest(r, name)
	if err != nil {
		return nil, err
	}
	resp, err := request.QueryExplain().Do(r.Context(), s.backend, req)
	writeMeta(w, resp.QueryMeta)
	if err != nil {
		return nil, err
	}
	return queryExplainResponse{resp.Query, bodyMeta(resp.QueryMeta)}, nil
}
