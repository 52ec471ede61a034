about: >
  Six client agents are stopped in the same moment, and leave. Their messages have the same length, so memberlist's queue
  can replace one by another. No agent may stay in the catalog after its exit.
topics: [discovery, gossip]
topology: {servers: 1, agents: 8, clients: 1}
agent: {leave_on_terminate: true}
workload: {rate: 1}
duration: 27s
recovery: {brief: true}
faults:
  - {kind: restart, target: [a1, a2, a3, a4, a5, a6], at: 12s, for: 14s}
seeds: 1
