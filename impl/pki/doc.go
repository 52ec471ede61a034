// Package pki creates and parses the X.509 certificates of agents and of the built-in certificate
// authority. It has no state: its callers keep keys and certificates, as PEM.
//
// The built-in authority uses SPIFFE IDs (see the X.509-SVID specification) in Consul's form: a root has
// spiffe://CLUSTER.consul, and a service has spiffe://CLUSTER.consul/ns/default/dc/DATACENTER/svc/NAME.
//
// Below it are tlsconfig, which loads an agent's certificates and decides whom it trusts, and tlstest for tests.
//
// Of impl, this part may import only api and base.
package pki
