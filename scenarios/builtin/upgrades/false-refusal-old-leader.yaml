about: >
  A firewall refuses the connections to a leader of 0.6.0, whose followers have been upgraded. That leader keeps no read
  lease, so they wait for the whole timeout. No read in the default mode returns an overwritten value, and the history of
  a lock stays linearizable.
topics: [upgrades]
upgrade: {from: 730bc31f, upgraded: [s2, s3]}
topology: {servers: 3, clients: 3}
agent: {raft_multiplier: 5, lease_reads: true}
workload: {rate: 50, keys: 1, reads: default, mix: {get: 65, put: 35}, timeout: 1s, contenders: 3, lock_delay: 12s}
duration: 70s
faults:
  - {kind: restart, target: s1, at: 12s, for: 1s}   # a transfer to the leader itself would choose another server
  - {kind: transfer-leader, target: s1, at: 25s, every: 25s}
  - {kind: reject, target: s1, at: 28s, every: 25s, for: 10s}
seeds: 2
