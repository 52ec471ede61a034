package api

import "time"

// Member is a node of a gossip pool in the form of /v1/agent/members.
type Member struct {
	Name        string
	Addr        string
	Port        uint16
	Tags        map[string]string
	Status      int // as in serf: 0 none, 1 alive, 2 leaving, 3 left, 4 failed
	ProtocolMin uint8
	ProtocolMax uint8
	ProtocolCur uint8
	DelegateMin uint8
	DelegateMax uint8
	DelegateCur uint8
}

// AgentSelf is an agent's description of itself (/v1/agent/self).
type AgentSelf struct {
	Config      AgentConfig
	DebugConfig map[string]any
	Coord       *Coordinate // position in the LAN pool; null if coordinates are disabled
	Member      Member
	Stats       map[string]map[string]string
	Meta        map[string]string
}

// Coordinate is an agent's position in a space where distance is round trip time (Consul API:
// Network Coordinates; Vivaldi with height).
type Coordinate struct {
	Vec        []float64 // seconds
	Error      float64   // error estimate, dimensionless
	Adjustment float64   // seconds
	Height     float64   // seconds
}

// AgentConfig is the part of an agent's configuration that clients rely on.
type AgentConfig struct {
	Datacenter        string
	PrimaryDatacenter string
	NodeName          string
	NodeID            string
	Revision          string
	Server            bool
	Version           string // always ConsulVersion
	TribuneVersion    string
	BuildDate         string
	// SessionTTLMin is the shortest TTL of a session. Consul no longer returns it here, but Patroni,
	// a failover manager for PostgreSQL, needs it.
	SessionTTLMin time.Duration
}

// AgentHost is the machine of an agent (/v1/agent/host).
type AgentHost struct {
	Memory *HostMemory
	CPU    []HostCPU
	Host   *HostInfo
	// CollectionTime is when the data was collected, in nanoseconds since 1970.
	CollectionTime int64
	Errors         []string
}

// HostMemory is the memory of a machine, in bytes.
type HostMemory struct {
	Total       uint64  `json:"total"`
	Available   uint64  `json:"available"`
	Used        uint64  `json:"used"`
	UsedPercent float64 `json:"usedPercent"`
	Free        uint64  `json:"free"`
}

// HostCPU is a processor of a machine.
type HostCPU struct {
	CPU       int32   `json:"cpu"`
	VendorID  string  `json:"vendorId"`
	ModelName string  `json:"modelName"`
	MHz       float64 `json:"mhz"`
}

// HostInfo describes a machine's operating system.
type HostInfo struct {
	Hostname      string `json:"hostname"`
	Uptime        uint64 `json:"uptime"` // seconds
	OS            string `json:"os"`
	KernelVersion string `json:"kernelVersion"`
	KernelArch    string `json:"kernelArch"`
}
