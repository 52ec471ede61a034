about: >
  The leader is asked to hand over while a follower has an entry that the leader has not stored. It loses power or fills
  its disk before it can. No acknowledged write may be lost.
topics: [disks, raft]
topology: {servers: 3, clients: 3}
agent: {sizes: {segment_size_mb: 0.002}}   # a full disk fails the next segment
disk: {sync: 2ms}
workload: {rate: 20, keys: 3, mix: {get: 40, put: 45, cas: 15}}
duration: 30s
faults:
  - {kind: disk-stall, target: leader, at: 8s, every: 11s, for: 2s}
  - {kind: transfer-leader, target: leader, at: 8.5s, every: 11s, retries: 5}
  - {kind: power, target: leader, at: 9s, for: 2s}
  - {kind: disk-full, target: leader, at: 20s, for: 3s}
seeds: 2
