package api

import (
	"maps"
	"reflect"
	"slices"
	"sync/atomic"
)

// Node is a node of the catalog (Consul API: Catalog).
type Node struct {
	ID              string
	Node            string
	Address         string
	Datacenter      string
	TaggedAddresses map[string]string
	Meta            map[string]string
	RaftIndex
}

// ServiceAddress is one of several addresses of a service.
type ServiceAddress struct {
	Address string
	Port    int
}

// Weights are an instance's load balancing weights, by health status.
type Weights struct {
	Passing int
	Warning int
}

// NodeService is an instance of a service on its node. Its Kind is empty outside a service mesh.
type NodeService struct {
	Kind              string `codec:",omitempty" json:",omitempty"`
	ID                string
	Service           string
	Tags              []string
	Address           string
	TaggedAddresses   map[string]ServiceAddress `codec:"TaggedAddresses" json:",omitempty"`
	Meta              map[string]string
	Port              int
	Ports             []ServicePort `codec:",omitempty" json:",omitempty"`
	SocketPath        string        `codec:",omitempty" json:",omitempty"`
	Weights           Weights
	EnableTagOverride bool
	Proxy             *ServiceProxy   `codec:",omitempty"`
	Connect           *ServiceConnect `codec:",omitempty"`
	Locality          *Locality       `codec:",omitempty" json:",omitempty"`
	PeerName          string          `codec:"-"` // not stored: cluster peering is not supported
	RaftIndex
}

// Same reports whether two instances are equal, ignoring their indexes and PeerName.
func (s NodeService) Same(other NodeService) bool {
	return s.Kind == other.Kind && s.ID == other.ID && s.Service == other.Service &&
		slices.Equal(s.Tags, other.Tags) && s.Address == other.Address &&
		maps.Equal(s.TaggedAddresses, other.TaggedAddresses) && maps.Equal(s.Meta, other.Meta) &&
		s.Port == other.Port && slices.Equal(s.Ports, other.Ports) &&
		s.SocketPath == other.SocketPath && s.Weights == other.Weights &&
		s.EnableTagOverride == other.EnableTagOverride &&
		reflect.DeepEqual(s.Proxy, other.Proxy) && reflect.DeepEqual(s.Connect, other.Connect) &&
		reflect.DeepEqual(s.Locality, other.Locality)
}

// AnyAddress reports whether address is 0.0.0.0, :: or [::]. A server can listen on such a
// wildcard address, but cannot advertise it to clients.
func AnyAddress(address string) bool {
	return address == "0.0.0.0" || address == "::" || address == "[::]"
}

// The states of a health check.
const (
	HealthAny      = "any" // in queries only: matches every state
	HealthPassing  = "passing"
	HealthWarning  = "warning"
	HealthCritical = "critical"

	HealthMaintenance = "maintenance" // aggregated status of a service in maintenance mode
)

// Reserved names: the check that the leader maintains for every member of the gossip pool, the service
// of the servers, and the checks of maintenance mode.
const (
	SerfCheckID        = "serfHealth"
	SerfCheckName      = "Serf Health Status"
	SerfAliveOutput    = "Agent alive and reachable"
	SerfFailedOutput   = "Agent not live or unreachable"
	ServerServiceName  = "consul"
	NodeMaintenanceID  = "_node_maintenance"
	ServiceMaintenance = "_service_maintenance:" // prefix of the check ID; the service ID follows
)

// HealthCheck is a check of a node, or of one of its services if ServiceID is
// set.
type HealthCheck struct {
	Node         string
	CheckID      string
	Name         string
	Status       string
	Notes        string
	Output       string
	ServiceID    string
	ServiceName  string
	ServiceTags  []string
	Type         string
	Interval     string
	Timeout      string
	ExposedPort  int                   `codec:"-"` // not stored: only service mesh proxies expose checks
	Definition   HealthCheckDefinition `bexpr:"-"`
	CriticalTime CriticalTime          `bexpr:"-" codec:"Spell" json:"-"` // encoded under its former name
	RaftIndex
}

// RegisterRequest registers a node, and with it a service and checks. The node's other services and
// checks are kept, unless the request renames or replaces the node.
type RegisterRequest struct {
	ID              string
	Node            string
	Address         string
	TaggedAddresses map[string]string
	NodeMeta        map[string]string
	Service         *NodeService
	Check           *HealthCheck
	Checks          []HealthCheck
	SkipNodeUpdate  bool // do not update the node itself if it exists
	// KeepMeta keeps the tagged addresses and metadata of an existing node. The leader sets it when
	// it registers a member, since gossip does not carry them.
	KeepMeta bool `codec:"KeepMeta" json:"-"`
	// Replace removes a node of this name with another ID first, with its services and checks; with
	// SkipNodeUpdate, such a request fails instead. Agents and the leader set Replace; it is ignored unless all
	// servers support it. With or without it, a name cannot be taken over while its node's agent appears alive.
	Replace bool `codec:"Replace" json:"-"`
	WriteOptions
}

// DeregisterRequest removes a service with its checks, or a check, or a node with all its services
// and checks. The first non-empty field of ServiceID, CheckID and Node selects which.
type DeregisterRequest struct {
	Node      string
	ServiceID string
	CheckID   string
	WriteOptions
}

// WriteResponse is the response to a write without a result.
type WriteResponse struct {
	Index uint64 // index of the write; 0 for some methods, such as MethodCoordinateUpdate
}

// CatalogService is an instance of a service together with its node.
type CatalogService struct {
	ID                       string
	Node                     string
	Address                  string
	Datacenter               string
	TaggedAddresses          map[string]string
	NodeMeta                 map[string]string
	ServiceKind              string `codec:",omitempty"`
	ServiceID                string
	ServiceName              string
	ServiceTags              []string
	ServiceAddress           string
	ServiceTaggedAddresses   map[string]ServiceAddress `codec:"ServiceTaggedAddresses" json:",omitempty"`
	ServiceWeights           Weights
	ServiceMeta              map[string]string
	ServicePort              int
	ServiceSocketPath        string `codec:",omitempty"`
	ServiceEnableTagOverride bool
	CatalogMesh
	RaftIndex
}

// CatalogMesh holds the named ports, the locality and the service mesh fields of a CatalogService.
type CatalogMesh struct {
	ServicePorts    []ServicePort   `codec:",omitempty" json:",omitempty"`
	ServiceProxy    *ServiceProxy   `codec:",omitempty"`
	ServiceConnect  *ServiceConnect `codec:",omitempty"`
	ServiceLocality *Locality       `codec:",omitempty"`
}

// CheckServiceNode is an instance of a service with its node and all checks that affect it (Consul
// API: Health).
type CheckServiceNode struct {
	Node    *Node
	Service *NodeService
	Checks  []HealthCheck

	// JSON caches the encoding of an instance that many responses share. It is nil for instances that
	// are not shared, such as modified copies.
	JSON *atomic.Pointer[[]byte] `bexpr:"-" codec:"-" json:"-"`
}

// CatalogRequest reads from the catalog. Each method uses only some of the fields.
type CatalogRequest struct {
	Node     string
	Service  string
	State    string            // check status to select
	Tags     []string          // tags that an instance must have
	NodeMeta map[string]string // metadata that a node must have
	Passing  bool              // all checks of an instance must pass
	// Effective makes all checks critical on a node whose agent is down.
	Effective bool
	// Brief omits passing checks from the result of MethodHealthOfService. DNS needs only the worst status of an
	// instance, and checks make up most of a response. Servers of earlier releases ignore it.
	Brief  bool   `codec:",omitempty" json:",omitempty"`
	Source Source // sorts the results by distance from this location
	// Address limits the lists of nodes and of services to those at an IP address. Servers of earlier
	// releases ignore it.
	Address string `codec:",omitempty" json:",omitempty"`
	// AcceptDelta lets a server respond with List.Delta, and DeltaBase names a list that the sender holds. A client
	// agent sets both for the way to the server. Servers of earlier releases ignore them.
	AcceptDelta bool   `codec:",omitempty" json:"-"`
	DeltaBase   string `codec:",omitempty" json:"-"`
	QueryOptions
}

// Special values of Source.Node.
const (
	NearAgent = "_agent" // the agent that received the request
	NearIP    = "_ip"    // the node with the address Source.IP
)

// Source is the location for which results are sorted: the nearest by round trip time come first
// (Consul API: Catalog, ?near).
type Source struct {
	Node string // empty means no sorting by distance
	IP   string // the client's IP address; empty if unknown
}

// List is the response to a read with any number of results.
type List[Item any] struct {
	Items []Item
	// Delta, if it is not nil, says how to build the list, and Items has only what the base lacks. The client agent
	// that asked for it returns the whole list to its callers.
	Delta *ListDelta `codec:",omitempty" json:"-"`
	// JSON is empty, or has a cache for each of Items. A caller that changes Items or their order must clear it.
	JSON []*CachedJSON `codec:"-" json:"-"`
	QueryMeta
}

// Rows returns the number of results.
func (l List[Item]) Rows() int { return len(l.Items) }

// ServicesResponse maps service names to their tags.
type ServicesResponse struct {
	Services map[string][]string
	QueryMeta
}

// Rows returns the number of services.
func (r ServicesResponse) Rows() int { return len(r.Services) }

// NodeServicesResponse has a node and its services; Node is nil if it does not exist, or if the token
// may not read it.
type NodeServicesResponse struct {
	Node     *Node
	Services []NodeService
	QueryMeta
}

// Rows returns the number of services.
func (r NodeServicesResponse) Rows() int { return len(r.Services) }
