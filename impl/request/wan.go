package request

import "tribune/impl/api"

// Datacenters lists the known datacenters: the local one, then the others by distance.
func Datacenters() Method[api.QueryOptions, []string] {
	return Method[api.QueryOptions, []string]{
		Name: "Catalog.Datacenters", Kind: Read, AnyServer: true,
	}
}

// EventFire makes a server gossip an event in its datacenter. The caller assigns the event's ID.
func EventFire() Method[api.EventFireRequest, api.WriteResponse] {
	return Method[api.EventFireRequest, api.WriteResponse]{
		Name: "Event.Fire", Kind: Write, AnyServer: true,
	}
}

// FailoverRequest carries the definition of a prepared query to another datacenter.
type FailoverRequest struct {
	Service api.ServiceQuery
	Limit   int  // as in api.QueryExecuteRequest
	Brief   bool // as in api.QueryExecuteRequest
	api.QueryOptions
}

// QueryFailover returns the instances that match a prepared query of another datacenter. It does
// not fail over again.
func QueryFailover() Method[FailoverRequest, api.List[api.CheckServiceNode]] {
	return Method[FailoverRequest, api.List[api.CheckServiceNode]]{
		Name: "PreparedQuery.ExecuteRemote", Kind: Read, ServersOnly: true,
	}
}

// ProbeRequest names the datacenter that a probe comes from.
type ProbeRequest struct{ From string }

// ProbeResponse describes a server to another datacenter.
type ProbeResponse struct {
	Datacenter string
	HasLeader  bool
	// ReverseReachable is set if the server can reach the datacenter that sent the probe, and ReverseError if it
	// cannot. Neither is set while that is unknown.
	ReverseReachable bool   `codec:"Returns"`
	ReverseError     string `codec:"ReturnError"`
}

// WANProbe checks that a server of another datacenter responds.
func WANProbe() Method[ProbeRequest, ProbeResponse] {
	return Method[ProbeRequest, ProbeResponse]{
		Name: "WAN.Probe", Kind: Read, AnyServer: true, ServersOnly: true,
	}
}
