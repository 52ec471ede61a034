about: >
  The leader removes critical services on time, although clocks jump. Servers compact their logs, and
  limit the connections from one address to the server port.
topics: [clocks, discovery]
topology: {servers: 3, clients: 1}
agent: {raft_snapshot_threshold: 30, raft_trailing_logs: 20}
workload: {rate: 0.5, keys: 1, audits: [external-services, compaction, connections]}
duration: 240s
faults:
  - {kind: clock-jump, target: all, at: 30s, by: 10m}
