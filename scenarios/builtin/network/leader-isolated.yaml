about: >
  The leader is cut off from the other servers, but clients still reach it. Without a majority it must
  not acknowledge new writes or serve consistent reads.
topics: [network, raft]
duration: 60s
faults:
  - {kind: partition, shape: isolate, target: leader, at: 5s, every: 12s, for: 6s, jitter: 2s}
