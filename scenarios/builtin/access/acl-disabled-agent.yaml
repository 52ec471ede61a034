about: >
  The client agent a2 lacks acl.enabled in a cluster that denies by default. Its services must reach the
  catalog, and the servers must check the tokens of its requests, events and certificates, also after it has restarted.
  While all servers are down, it must not fire events unchecked.
topics: [access]
topology: {servers: 3, agents: 2, clients: 1}
agent: {acl_disabled_agent: true}
workload: {rate: 2, tenants: 2, registrars: 1, heralds: 1}
duration: 80s
faults:
  - {kind: kill, target: a2, at: 14s, for: 2s, jitter: 2s}
  - {kind: kill, target: all, at: 26s, for: 51s, jitter: 2s} # until gossip has found them all dead
