about: >
  Six client agents leave and restart in the same moment, as after a change of their configuration. Each join makes the
  leader compare its members with the catalog. It must not remove an agent that has just registered its services again.
topics: [discovery, gossip]
topology: {servers: 1, agents: 8, clients: 1}
agent: {leave_on_terminate: true}
workload: {rate: 1}
duration: 27s
recovery: {brief: true}
faults:
  - {kind: restart, target: [a1, a2, a3, a4, a5, a6], at: 12s, for: 9s}
seeds: 1
