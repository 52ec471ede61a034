about: >
  The only server restarts with leave_on_terminate. Gossip does not look for a member that has left, so the client agent
  must ask its retry_join, and not wait for gossip first.
topics: [discovery]
topology: {servers: 1, agents: 1, clients: 1}
agent: {leave_on_terminate: true}
workload: {rate: 2, via: agents, mix: {put: 100}}
duration: 30s
recovery: {brief: true}
faults:
  - {kind: restart, target: s1, at: 6s, for: 1s}
limits: {write_outage: 12s}
