about: >
  A standby has an entry that the only voter has not stored. The voter then loses power or fills its disk, and replaces the
  entry when it returns. The standby must follow, and must not take the two entries for two histories.
topics: [disks, raft]
topology: {servers: 2, clients: 2}
agent: {sizes: {segment_size_mb: 0.002}}   # a full disk fails the next segment
disk: {sync: 2ms}
workload: {rate: 20, keys: 3, mix: {get: 40, put: 45, cas: 15}}
duration: 45s
faults:
  - {kind: disk-stall, target: leader, at: 12s, every: 16s, for: 2s}
  - {kind: power, target: leader, at: 13s, every: 16s, for: 2s}
  - {kind: disk-full, target: leader, at: 20s, every: 16s, for: 3s}
seeds: 2
