about: >
  Clients restore a Consul snapshot, and then save and restore their own. Leaders crash and disks
  fill in the middle of restores. Each restore must take effect on all servers or on none.
topics: [disks, raft]
topology: {servers: 3, clients: 2}
agent: {raft_snapshot_threshold: 40, raft_trailing_logs: 30}
disk: {sync: 2ms}
workload: {rate: 10, restorers: 2}
duration: 100s
faults:
  - {kind: kill, target: here, on: logged, line: restoring a snapshot, at: 15s, after: 5ms, for: 3s}
  - {kind: power, target: here, on: logged, line: committing the restore, at: 30s, after: 3ms, for: 3s}
  - {kind: disk-full, target: here, on: logged, line: committing the restore, at: 45s, for: 6s}
  - {kind: disk-full, target: random, on: logged, line: restoring a snapshot, at: 60s, for: 6s}
  - {kind: partition, shape: isolate, target: here, on: logged, line: committing the restore, at: 72s, for: 6s}
  - {kind: power, target: all, on: logged, line: restored a snapshot, at: 85s, for: 2s}
