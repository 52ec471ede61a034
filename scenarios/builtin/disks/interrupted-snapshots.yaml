about: >
  Servers crash or lose power at several steps of taking, sending and installing a snapshot. Each
  must return with the old or the new snapshot, and with a log that continues from it.
topics: [disks, raft]
agent: {raft_snapshot_threshold: 60, raft_trailing_logs: 10}
disk: {sync: 4ms}
workload: {rate: 60, keys: 4, watchers: 2, mix: {get: 30, put: 50, cas: 15, delete: 5}}
duration: 100s
faults:
  - {kind: partition, shape: isolate, target: s2, at: 8s, every: 20s, for: 10s}
  - {kind: power, target: peer, on: snapshot-sent, after: 2ms, at: 8s, for: 2s}
  - {kind: power, target: here, on: snapshot-received, at: 35s, for: 2s} # a later transfer than log-replaced gets
  - {kind: kill, target: here, on: snapshot-sent, at: 40s, after: 5ms, for: 3s}
  - {kind: power, target: here, on: snapshot-installed, at: 60s, for: 2s}
  - {kind: power, target: here, on: snapshot-written, at: 10s, for: 2s}
  - {kind: power, target: here, on: snapshot-renamed, at: 30s, for: 2s}
  - {kind: power, target: here, on: log-compacting, at: 45s, nth: 3, for: 2s}
  - {kind: power, target: here, on: log-replaced, at: 15s, for: 2s}
  - {kind: disk-stall, target: here, on: snapshot-write, at: 70s, for: 3s}
recovery: {converge: 90s}
seeds: 3
