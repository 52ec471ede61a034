about: >
  The handlers of watches, the targets of checks and the tokens of single services are slow, fail or refuse for a while,
  also while their agents restart. Each agent must serve the others promptly, and catch up afterwards.
topics: [discovery, access]
topology: {servers: 1, agents: 2, clients: 1}
workload: {rate: 1, keys: 1, neighbors: 2, tenants: 1}
duration: 100s
recovery: {brief: true, write: 15s}
faults:
  - {kind: kill, target: a1, at: 45s, for: 2s}
  - {kind: restart, target: a2, at: 45s, for: 2s}
  - {kind: power, target: a1, at: 94s, for: 2s}
  - {kind: kill, target: a2, at: 94s, for: 2s}
