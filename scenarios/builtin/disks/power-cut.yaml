about: >
  All servers lose power while their disks are slow, just after the leader has synced an entry and
  sent it. The old leader returns last, so the other servers must elect a leader without it, and must
  not lose any write that it acknowledged.
topics: [disks]
disk: {sync: 60ms}
workload: {rate: 25, keys: 3, mix: {get: 70, put: 30}}
duration: 80s
faults:
  - {kind: power, target: here, on: log-synced, of: leader, at: 8s, after: 8ms, for: 7s}
  - {kind: power, target: all, on: log-synced, of: leader, at: 8s, after: 8ms, for: 500ms}
  - {kind: power, target: here, on: log-synced, of: leader, at: 24s, after: 8ms, for: 7s}
  - {kind: power, target: all, on: log-synced, of: leader, at: 24s, after: 8ms, for: 500ms}
  - {kind: power, target: here, on: log-synced, of: leader, at: 40s, after: 8ms, for: 7s}
  - {kind: power, target: all, on: log-synced, of: leader, at: 40s, after: 8ms, for: 500ms}
  - {kind: power, target: here, on: log-synced, of: leader, at: 56s, after: 8ms, for: 7s}
  - {kind: power, target: all, on: log-synced, of: leader, at: 56s, after: 8ms, for: 500ms}
