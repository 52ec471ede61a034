package httpapi

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"

	"tribune/impl/api"
	"tribune/impl/base/fault"
)

// Agent provides the operations on the local agent and its LAN gossip pool.
type Agent interface {
	// Self returns the complete description of the agent, which is expensive to collect.
	Self() api.AgentSelf
	// Identity returns only the Config field of Self, and is cheap.
	Identity() api.AgentConfig
	Members() []api.Member
	Join(ctx context.Context, address string) error
	ForceLeave(name string, prune bool) error
	Leave(context.Context) error
	Reload() error
	Host() api.AgentHost
	// Listen streams new log lines at or above a level, until stop is called. A slow reader misses lines.
	Listen(level string, asJSON bool) (lines <-chan string, stop func(), err error)
}

// agentAPI has the endpoints for the agent itself.
type agentAPI struct {
	Agent
	wan WAN
}

// endpoints returns these handlers' entries in the routing table.
func (s agentAPI) endpoints() []endpoint {
	get := []string{"GET"}
	put := []string{"PUT"}
	return []endpoint{
		{"/v1/agent/self", get, agentRead, s.self},
		{"/v1/agent/host", get, operatorRead, s.host},
		{"/v1/agent/version", get, public, s.version},
		{"/v1/agent/members", get, byHandler, s.members},
		{"/v1/agent/monitor", get, agentRead, s.monitor},
		{"/v1/agent/reload", put, agentWrite, s.reload},
		{"/v1/agent/leave", put, agentWrite, s.leave},
		{"/v1/agent/join/", put, agentWrite, s.join},
		{"/v1/agent/force-leave/", put, operatorWrite, s.forceLeave},
	}
}

func (s agentAPI) self(http.ResponseWriter, *http.Request) (any, error) {
	return s.Agent.Self(), nil
}

// allSegments is the value of ?segment that Consul's CLI sends by default.
const allSegments = "_all"

func (s agentAPI) members(w http.ResponseWriter, r *http.Request) (any, error) {
	q := r.URL.Query()
	wan := q.Get("wan") != ""
	if segment := q.Get("segment"); segment != "" && segment != allSegments {
		if wan {
			return nil, fault.New(fault.Invalid, "Cannot provide a segment with wan=true")
		}
		return nil, errNoSegments
	}
	members := s.Agent.Members
	if wan {
		members = s.wan.Members
	}
	filtered, err := applyFilter(r, visibleOnly(w, r, members(), memberVisible))
	return nonNil(filtered), err
}

func (s agentAPI) join(w http.ResponseWriter, r *http.Request) (any, error) {
	address := strings.TrimPrefix(r.URL.Path, "/v1/agent/join/")
	if address == "" {
		return nil, fault.New(fault.Invalid, "Missing address to join")
	}
	if r.URL.Query().Get("wan") != "" {
		return joinWAN(w, r, s.wan, address)
	}
	if err := s.Agent.Join(r.Context(), address); err != nil {
		return nil, multiError(strings.TrimPrefix(err.Error(), "joining "+address+": "))
	}
	return respondEmpty(w, nil)
}

// multiError formats a single error as Consul does, in the style of hashicorp/go-multierror.
type multiError string

func (e multiError) Error() string {
	return "1 error occurred:\n\t* " + strings.ToUpper(string(e[:1])) + string(e[1:]) + "\n\n"
}

func (s agentAPI) forceLeave(w http.ResponseWriter, r *http.Request) (any, error) {
	name := strings.TrimPrefix(r.URL.Path, "/v1/agent/force-leave/")
	if name == "" {
		return nil, fault.New(fault.Invalid, "Missing node name")
	}
	q := r.URL.Query()
	prune := q.Has("prune")
	if q.Has("wan") {
		return respondEmpty(w, s.wan.ForceLeave(name, prune))
	}
	if err := s.Agent.ForceLeave(name, prune); err != nil {
		return nil, err
	}
	return respondEmpty(w, nil)
}

func (s agentAPI) leave(w http.ResponseWriter, r *http.Request) (any, error) {
	if err := s.Agent.Leave(r.Context()); err != nil {
		return nil, err
	}
	return respondEmpty(w, nil)
}

func (s agentAPI) host(http.ResponseWriter, *http.Request) (any, error) { return s.Agent.Host(), nil }

// version returns the Consul version that the agent is compatible with, and its own.
func (s agentAPI) version(http.ResponseWriter, *http.Request) (any, error) {
	c := s.Identity()
	return map[string]string{"SHA": "", "BuildDate": "", "HumanVersion": c.Version, "FIPS": "",
		"TribuneVersion": c.TribuneVersion}, nil
}

func (s agentAPI) reload(w http.ResponseWriter, _ *http.Request) (any, error) {
	return respondEmpty(w, s.Agent.Reload())
}

// monitor streams the log until the client disconnects, the agent stops, or the token's permissions change or
// cannot be resolved.
func (s agentAPI) monitor(w http.ResponseWriter, r *http.Request) (any, error) {
	q := r.URL.Query()
	asJSON, err := boolParameter(q, "logjson")
	if err != nil {
		return nil, err
	}
	lines, stop, err := s.Listen(q.Get("loglevel"), asJSON)
	if err != nil {
		return nil, err
	}
	defer stop()
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	rc := http.NewResponseController(w)
	for {
		if err := rc.Flush(); err != nil {
			return nil, nil // the client disconnected
		}
		select {
		case <-r.Context().Done():
			return nil, nil
		case line := <-lines:
			if _, err := io.WriteString(w, line); err != nil {
				return nil, nil
			}
		}
	}
}

var errNoSegments = errors.New("network segments are not supported in this version of Tribune")
