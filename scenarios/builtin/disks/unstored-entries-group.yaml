about: >
  A follower has an entry that its leader has not stored, while that leader removes a server or adds it again. The leader
  then loses power or fills its disk. No acknowledged write may be lost.
topics: [disks, raft]
topology: {servers: 5, clients: 3}
agent: {sizes: {segment_size_mb: 0.002}}   # a full disk fails the next segment
disk: {sync: 2ms}
workload: {rate: 20, keys: 3, mix: {get: 40, put: 45, cas: 15}}
duration: 40s
faults:
  # The removal waits behind the stalled write.
  - {kind: disk-stall, target: leader, at: 8s, for: 2s}
  - {kind: remove-peer, target: follower, at: 8.5s, retries: 5}
  - {kind: power, target: leader, at: 9s, for: 2s}
  # The leader fails between the entries that change the group.
  - {kind: disk-slow, target: leader, by: 200ms, at: 22s, for: 6s}
  - {kind: remove-peer, target: follower, at: 23s, retries: 5}
  - {kind: disk-full, target: leader, at: 24s, for: 3s}
seeds: 2
