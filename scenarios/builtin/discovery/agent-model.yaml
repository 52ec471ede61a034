about: >
  Agent fuzzers change the services of client agents and ask DNS questions of every form, with random settings and
  tokens, and reference models check each response. After a calm period, agents crash and restart with other
  settings, and the servers are cut off or down.
topics: [discovery]
topology: {servers: 3, agents: 3, clients: 1}
workload: {rate: 1, keys: 1, agent_fuzzers: 3, tenants: 1}
duration: 70s
recovery: {brief: true}
faults:
  - {kind: power, target: agent, at: 35s, every: 9s, for: 500ms, jitter: 2s}
  - {kind: kill, target: agent, at: 40s, every: 9s, for: 500ms, jitter: 2s}
  - {kind: partition, shape: isolate, target: leader, at: 45s, for: 6s}
  - {kind: kill, target: all, at: 57s, for: 9s}
