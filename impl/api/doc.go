// Package api defines the types that the agent's state store, RPC and HTTP API share. Those that the
// HTTP API exposes have the JSON field names of Consul's (developer.hashicorp.com/consul/api-docs).
//
// The types have only small helper methods, and the package imports no other package of the agent.
//
// Below it are the rules for these types that several parts share: definition reads services and checks, filter selects
// items, health derives a status from checks, names compares names, and clusterid is a cluster's identity.
//
// Of impl, this part may import only base.
package api
