about: >
  Servers are killed several times a second on a slow network, so that elections keep restarting.
topics: [raft]
network: {model: wan}
topology: {servers: 5, clients: 3}
workload: {rate: 12, keys: 6, mix: {get: 50, put: 50}, timeout: 1500ms}
duration: 64s
recovery: {leader: 40s, write: 40s, converge: 60s}
faults:
  - {kind: kill, target: leader, at: 9s, every: 5s, for: 100ms, jitter: 2s, optional: true}  # there may be no leader
  - {kind: kill, target: random, at: 8s, every: 250ms, for: 20ms, jitter: 250ms}
  - {kind: kill, target: random, at: 8s, every: 300ms, for: 20ms, jitter: 300ms}
  - {kind: slow-link, target: all, by: 60ms, at: 8s, for: 60s}
