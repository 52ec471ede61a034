about: >
  Bits flip on the disk of one server after another. The server must not serve the corrupted data. If it
  refuses to start, it rejoins as a new server with an empty disk.
topics: [disks]
agent: {raft_snapshot_threshold: 300, raft_trailing_logs: 100}
workload: {rate: 60}
duration: 100s
faults:
  - {kind: bit-rot, target: random, size: 20, file: "*.wal", at: 8s, every: 40s, for: 10s}
  - {kind: bit-rot, target: random, size: 3, file: "*.snap", at: 20s, every: 40s, for: 10s}
  - {kind: bit-rot, target: leader, size: 1, file: "*.json", at: 32s, every: 40s, for: 10s}
