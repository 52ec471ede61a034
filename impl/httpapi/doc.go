// Package httpapi is the HTTP API of an agent: Consul's API under /v1
// (developer.hashicorp.com/consul/api-docs), with its paths, parameters, headers, status codes and
// error texts.
//
// The handlers use the agent only through the dependencies in [Config].
//
// Intended differences from Consul (see docs/reference/consul-differences.md for more):
//
//   - Paths are dispatched by hand and not by http.ServeMux, which would redirect
//     "//" and ".." within the keys of the KV store: keys stay as the client wrote
//     them. Repeated slashes are redirected only before the key, unless Settings.MergeSlashes is set.
//   - Error responses that may repeat parts of the request have the header
//     "X-Content-Type-Options: nosniff".
//
// Below it are ui, the web UI, and the guards of the HTTP server: access for paths, networks and origins, connlimit for
// connections, and stall for clients that stop reading.
//
// This part may import the parts of impl from dns to base, in the order of ARCHITECTURE.md.
package httpapi
