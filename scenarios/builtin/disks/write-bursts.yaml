about: >
  Writes come in bursts, and the followers' disks are slower than the leader's. So the leader stores further entries while
  the followers store the first one. It must count for each follower only what that one has received.
topics: [disks, raft]
topology: {servers: 3, clients: 3}
workload: {rate: 8, mix: {put: 1}, burst_every: 1s}
duration: 20s
recovery: {brief: true}
faults:
  - {kind: disk-slow, target: all, by: 180ms, at: 5s}
  - {kind: disk-slow, target: leader, by: 50ms, at: 6s}
