about: >
  Clerks send random requests about the catalog, with tokens of few permissions, and a reference model checks each
  response. A single server answers them, so that many fit into a short run. It restarts from a snapshot.
topics: [discovery, access]
topology: {servers: 1, clients: 1}
agent: {raft_snapshot_threshold: 200, raft_trailing_logs: 100}
workload: {rate: 1, keys: 1, clerks: 12, savers: 1, tenants: 1}
duration: 45s
recovery: {brief: true}
faults:
  - {kind: kill, target: s1, at: 35s, for: 200ms}
