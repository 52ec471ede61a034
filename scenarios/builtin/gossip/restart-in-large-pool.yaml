about: >
  Three agents of a large pool restart after they have been marked as failed. The catalog must have them back at once,
  although each has news of all other members to gossip. With one gossip target, 41 agents stand for a much larger pool.
topics: [gossip]
topology: {servers: 1, agents: 40, clients: 1}
config: {all: {gossip_lan: {gossip_nodes: 1}, performance: {raft_multiplier: 1}}}
workload: {rate: 1}
duration: 45s
faults:
  - {kind: kill, target: [a1, a2, a3], at: 15s, for: 25s}
recovery: {brief: true}
limits: {readmission: 500ms}
seeds: 1
