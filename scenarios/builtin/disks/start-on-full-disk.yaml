about: >
  A disk fills up while its server starts, so that needs several attempts to start raft. Each attempt replays the committed
  log, but the state must have every entry only once.
topics: [disks, raft]
topology: {servers: 3, clients: 2}
workload: {rate: 10, contenders: 2}
duration: 18s
faults:
  - {kind: kill, target: s1, at: 8s, for: 1s}
  - {kind: disk-full, target: s1, on: log-synced, of: s1, at: 8500ms, for: 4s}
seeds: 1
