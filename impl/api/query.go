package api

// PreparedQuery is a prepared query (Consul API: Prepared Queries).
type PreparedQuery struct {
	ID       string
	Name     string // optional; for a template, the prefix of the names that it matches
	Session  string // the query is deleted when this session ends; empty: never
	Token    string
	Template QueryTemplate
	Service  ServiceQuery
	DNS      QueryDNS
	RaftIndex
}

// QueryNamePrefix is the Type of a template that matches all names with its name as prefix.
const QueryNamePrefix = "name_prefix_match"

// QueryTemplate makes a query a template if its Type is set. With the Type "name_prefix_match", the query matches all
// names that begin with its own, and the longest match wins. Values in its Service, such as the service's name and the
// tags, may contain ${name.full}, ${name.prefix}, ${name.suffix}, ${agent.segment} and, with a Regexp, ${match(N)}.
// Other expressions are refused. With this query, "all-web.query.consul" finds the service web:
//
//	{"Name": "all-", "Template": {"Type": "name_prefix_match"}, "Service": {"Service": "${name.suffix}"}}
type QueryTemplate struct {
	Type            string
	Regexp          string // applied to the whole name, for ${match(N)}
	RemoveEmptyTags bool
}

// ServiceQuery selects instances of a service. They are in random order if no node is named to be near, and after a failover.
type ServiceQuery struct {
	Service        string
	Failover       QueryFailover
	OnlyPassing    bool     // also exclude instances with a warning
	IgnoreCheckIDs []string // checks to ignore
	Near           string   // sorts by distance, like Source.Node; the request may override it
	Tags           []string // tags that an instance must have or, with a leading "!", must not have
	NodeMeta       map[string]string
	ServiceMeta    map[string]string
	Connect        bool   // asks for instances in the service mesh; matches none
	SamenessGroup  string `codec:",omitempty"` // stored, but has no effect
	Peer           string `codec:",omitempty"` // asks for instances imported from a peer; matches none
	IncludeAll     bool   `codec:",omitempty"` // stored, but has no effect
}

// QueryFailover lists the datacenters that are tried if the result is empty: the NearestN nearest, and then
// Datacenters. Targets, an ordered list, is an alternative to both. Targets that name a
// peer (Consul's cluster peering), and SkipLocalDatacenter, are stored but have no effect.
type QueryFailover struct {
	NearestN            int
	Datacenters         []string
	Targets             []QueryFailoverTarget
	SkipLocalDatacenter bool `codec:",omitempty"`
}

// QueryFailoverTarget is another datacenter or peer to query.
type QueryFailoverTarget struct {
	Peer       string `json:",omitempty"`
	Datacenter string `json:",omitempty"`
}

// QueryDNS holds the settings for DNS answers.
type QueryDNS struct {
	TTL string // a duration such as "10s"; empty means the agent's configured TTL
}

// QueryOp is the operation of a query command.
type QueryOp string

// The query commands.
const (
	QueryCreate QueryOp = "create"
	QueryUpdate QueryOp = "update"
	QueryDelete QueryOp = "delete"
)

// QueryApplyRequest creates a query, or changes or deletes the query with its ID.
type QueryApplyRequest struct {
	Op    QueryOp
	Query PreparedQuery
	WriteOptions
}

// QueryApplyResponse has the ID of the query.
type QueryApplyResponse struct {
	ID string
}

// QueryRequest reads the query with the given ID, or all queries if ID is empty.
type QueryRequest struct {
	ID string
	QueryOptions
}

// QueryExecuteRequest executes a query or, with MethodQueryExplain, only resolves its name.
type QueryExecuteRequest struct {
	QueryIDOrName string
	Limit         int    // maximum number of instances; 0 means no limit
	Connect       bool   // as in ServiceQuery
	Source        Source // if its Node is empty, the query's Near applies
	Agent         string // node name of the agent that received the request, for NearAgent
	Brief         bool   `codec:",omitempty"` // as in CatalogRequest
	QueryOptions
}

// QueryResult is the result of a query. Nodes is sorted by distance if the request's Source or the
// query's Near identifies a node; otherwise, and after a failover, it is shuffled.
type QueryResult struct {
	Service    string
	Nodes      []CheckServiceNode
	DNS        QueryDNS
	Datacenter string // where the instances were found; the queried datacenter if none were
	// Failovers is the position of Datacenter in the failover order, counting from 1, or 0 without a failover.
	// If no instances were found, it is the number of failover datacenters tried.
	Failovers int
}

// QueryExecuteResponse is the response to an execution.
type QueryExecuteResponse struct {
	QueryResult
	QueryMeta
}

// Rows returns the number of instances.
func (r QueryExecuteResponse) Rows() int { return len(r.Nodes) }

// QueryExplainResponse has the query for a name, with its template expanded.
type QueryExplainResponse struct {
	Query PreparedQuery
	QueryMeta
}
