about: >
  Followers of 0.7.0 have an entry that their upgraded leader has not stored. The leader then loses power, fills its disk
  or stalls, and one of them takes over. No acknowledged write may be lost.
topics: [upgrades]
upgrade: {from: 0.7.0, upgraded: [s1]}
topology: {servers: 3, clients: 3}
agent: {sizes: {segment_size_mb: 0.002}}   # a full disk fails the next segment
disk: {sync: 2ms}
workload: {rate: 20, keys: 3, mix: {get: 40, put: 45, cas: 15}}
duration: 65s
faults:
  # A transfer to the leader itself would choose another server, so s1 restarts before each.
  - {kind: restart, target: s1, at: 6s, for: 1s}
  - {kind: transfer-leader, target: s1, at: 12s, retries: 2}
  - {kind: disk-stall, target: s1, at: 16s, for: 2s}
  - {kind: power, target: s1, at: 17s, for: 3s}
  - {kind: transfer-leader, target: s1, at: 26s, retries: 2}
  - {kind: disk-full, target: s1, at: 30s, for: 3s}
  - {kind: transfer-leader, target: s1, at: 42s, retries: 2}
  - {kind: disk-stall, target: s1, at: 46s, for: 15s}
