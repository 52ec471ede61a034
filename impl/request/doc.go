// Package request declares the requests that servers handle, except a few internal to package server. A
// declaration specifies how a request is named, routed and retried; servers and client agents both act on it.
//
// To send a request, call its Do method with a server or a client agent:
//
//	resp, err := request.KVGet().Do(ctx, backend, api.KVRequest{Key: "a"})
//
// The packages below it serve blocking queries on servers and client agents alike: coalesce shares equal ones, delta
// sends only the differences of long lists, and cutoff ends them at an agent that is cut off.
//
// This part may import the parts of impl from backup to base, in the order of ARCHITECTURE.md.
package request
