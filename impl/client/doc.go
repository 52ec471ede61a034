// Package client forwards the requests of a client agent to servers, which it finds
// through the LAN gossip pool. It holds no replicated state.
//
//   - client.go starts and stops the client, and exposes its gossip pool.
//   - servers.go keeps the list of servers and chooses one.
//   - cluster.go joins a cluster. look.go finds the clusters, watch.go says when, choice.go decides between them, and
//     affiliation.go remembers the result across restarts.
//   - call.go sends a request to a server, and to another one after a retryable error. failover.go replaces a
//     server that is silent or cut off.
//   - enroll.go requests the agent's TLS certificate.
//
// Below it is what an agent gets from servers and keeps: cache for the catalog, aclcache for tokens, and autoencrypt
// for its certificate. Package census finds out which clusters run.
//
// This part may import the parts of impl from local to base, in the order of ARCHITECTURE.md.
package client
