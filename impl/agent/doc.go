// Package agent is the composition root: it assembles an agent from a configuration.
// Many agents can run in one process.
//
//   - agent.go starts and stops all components.
//   - join.go joins the cluster; leave.go handles requests to leave it.
//   - foreign.go refuses the data directory of a Consul server.
//   - settings.go implements the settings of the HTTP API and the node's tagged addresses.
//   - identity.go determines the agent's ID and address.
//   - backend.go chooses between a server and a client agent.
//   - leader.go announces new leaders, exports the autopilot metrics, and names servers in raft's log lines.
//   - tls.go loads and renews certificates; https.go serves the HTTP API with them.
//   - acl.go holds the agent's tokens, and resolves the tokens of requests; acl_initial.go lists
//     the tokens to create in a new cluster.
//   - exposure.go warns if the agent is reachable from the network without ACLs or encryption.
//   - reload.go changes settings at run time.
//   - local.go connects local registrations with their checks and the catalog.
//   - coordinate.go sends the agent's network coordinate to the servers.
//   - wan.go connects the agent with other datacenters.
//   - backup.go starts scheduled snapshots.
//   - dns.go starts the DNS server.
//   - events.go handles user events and watches.
//   - http.go is the agent's side of the HTTP API; self.go and host.go describe the agent and
//     its host there.
//   - ui.go serves the web UI.
//
// This part may import the parts of impl from config to base, in the order of ARCHITECTURE.md.
package agent
