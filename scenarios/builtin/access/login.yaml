about: >
  Clients log in with valid and invalid JWTs, while their key servers rotate keys and fail, the servers' clocks are
  wrong, and leaders change. A model predicts each login and what its token may do. A withdrawn key must stop
  working, and no token may outlive its logout or its auth method.
topics: [access]
topology: {servers: 3, agents: 1, clients: 1}
agent: {raft_snapshot_threshold: 100, raft_trailing_logs: 30}
disk: {sync: 5ms}
clocks: {skew: 10m}
workload: {rate: 1, keys: 1, logins: 2}
# A key is withdrawn after about 12 s, and may work for another 70 s.
duration: 92s
recovery: {brief: true}
faults:
  - {kind: partition, shape: isolate, target: leader, at: 20s, for: 6s, jitter: 2s}
  - {kind: clock-jump, target: leader, by: -3m, at: 30s, jitter: 3s}
  - {kind: power, target: leader, at: 45s, for: 12s, jitter: 3s}
