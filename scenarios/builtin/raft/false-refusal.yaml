about: >
  A firewall refuses the connections to a leader that runs, so its followers elect early. The deposed leader goes on
  serving its clients, but no read under its lease returns an overwritten value. Every second firewall is removed
  at about the time of the election. The servers have different multipliers.
topics: [raft]
topology: {servers: 3, clients: 3}
agent: {lease_reads: true, raft_multiplier: 5, mixed: true}
workload: {rate: 50, keys: 1, reads: default, mix: {get: 65, put: 35}, timeout: 1s}
duration: 40s
faults:
  - {kind: reject, target: leader, at: 12s, every: 10s, for: 2s}
  - {kind: reject, target: leader, at: 18s, every: 10s, for: 850ms}
