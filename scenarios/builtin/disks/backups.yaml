about: >
  Clients save snapshots during a partition, a crash and a full disk. Others test the recovery from
  the loss of a majority, on copies of the servers' disks.
topics: [disks]
topology: {servers: 3, clients: 2}
agent: {raft_snapshot_threshold: 100, raft_trailing_logs: 50}
workload: {rate: 10, savers: 2, recoverers: 2}
duration: 70s
faults:
  - {kind: partition, shape: isolate, target: s3, at: 8s, for: 25s}
  - {kind: kill, target: here, on: logged, line: saving a snapshot, at: 40s, for: 4s}
  - {kind: disk-full, target: random, at: 52s, for: 10s}
