package api

import "time"

// ServiceDefinition is a service as defined by a user, in a file or through
// /v1/agent/service/register (Consul documentation: Define Services).
type ServiceDefinition struct {
	Kind              string `json:",omitempty"`
	ID                string // default: the name
	Name              string
	Tags              []string
	Address           string
	TaggedAddresses   map[string]ServiceAddress
	Meta              map[string]string
	Port              int
	Ports             []ServicePort `json:",omitempty"`
	SocketPath        string        `json:",omitempty"`
	Weights           *Weights      // default: Passing 1, Warning 1
	EnableTagOverride bool
	Proxy             *ServiceProxy   `json:",omitempty"`
	Connect           *ServiceConnect `json:",omitempty"`
	Locality          *Locality       `json:",omitempty"`
	Check             *CheckDefinition
	Checks            []CheckDefinition
	Token             string
}

// CheckDefinition is a check as defined by a user (Consul documentation: Define Health Checks). Its
// kind depends on the field that is set: ScriptArgs, HTTP, H2PING, TCP, UDP, GRPC, OSService, TTL,
// AliasNode or AliasService.
type CheckDefinition struct {
	CheckID   string
	Name      string
	Notes     string
	ServiceID string
	Status    string // initial status; default: critical
	Token     string

	ScriptArgs       []string
	HTTP             string // URL
	Header           map[string][]string
	Method           string // default: GET
	Body             string
	H2PING           string // HOST:PORT
	H2PingUseTLS     *bool  // default: true
	TCP              string // HOST:PORT
	TCPUseTLS        bool
	UDP              string // HOST:PORT
	GRPC             string // HOST:PORT, or HOST:PORT/SERVICE
	GRPCUseTLS       bool
	OSService        string // not supported: such a check is rejected
	AliasNode        string
	AliasService     string
	TTL              time.Duration
	Interval         time.Duration
	Timeout          time.Duration
	TLSServerName    string
	TLSSkipVerify    bool
	DisableRedirects bool // do not follow redirects
	OutputMaxSize    int  // bytes; default and maximum: the agent's check_output_max_size

	SuccessBeforePassing   int // consecutive successes
	FailuresBeforeWarning  int // default: FailuresBeforeCritical
	FailuresBeforeCritical int

	// DeregisterCriticalServiceAfter, if positive, is the time in critical state after which the
	// service is deregistered. Values below a minute count as a minute.
	DeregisterCriticalServiceAfter time.Duration
}

// AgentService is a service of an agent in the form of /v1/agent/services.
type AgentService struct {
	Kind              string `json:",omitempty"`
	ID                string
	Service           string
	Tags              []string
	Meta              map[string]string
	Port              int
	Ports             []ServicePort `json:",omitempty"`
	Address           string
	SocketPath        string                    `json:",omitempty"`
	TaggedAddresses   map[string]ServiceAddress `json:",omitempty"`
	Weights           Weights
	EnableTagOverride bool
	Proxy             *ServiceProxy   `json:",omitempty"`
	Connect           *ServiceConnect `json:",omitempty"`
	Locality          *Locality       `json:",omitempty"`
	ContentHash       string          `json:",omitempty"`
	Datacenter        string          `json:",omitempty"`
}

// AgentServiceHealth is the health of an agent's service: the worst status of its own checks and
// the node's (/v1/agent/health/service).
type AgentServiceHealth struct {
	AggregatedStatus string // passing, warning, critical or maintenance
	Service          AgentService
	Checks           []HealthCheck
}
