about: >
  Servers can be rolled back until the last one is upgraded. After that, a server that is rolled back stops, and the
  cluster works without it until it is upgraded again.
topics: [upgrades]
upgrade: {from: 2b44eed}
topology: {servers: 3, clients: 3}
agent: {raft_snapshot_threshold: 100, raft_trailing_logs: 50}
workload: {rate: 20, keys: 3, contenders: 2}
duration: 55s
faults:
  # Two of three servers run the current release for long enough to write snapshots, and go back.
  - {kind: upgrade, target: s1, at: 6s}
  - {kind: upgrade, target: s2, at: 9s}
  - {kind: downgrade, target: s1, at: 26s}
  - {kind: downgrade, target: s2, at: 29s}
  # The upgrade is completed, so it is too late for s1.
  - {kind: upgrade, target: s1, at: 32s}
  - {kind: upgrade, target: s2, at: 35s}
  - {kind: upgrade, target: s3, at: 38s}
  - {kind: downgrade, target: s1, at: 46s}
  - {kind: upgrade, target: s1, at: 46500ms, on: process-exit, of: s1, after: 1s}
strict: true # the run fails unless s1 exits
