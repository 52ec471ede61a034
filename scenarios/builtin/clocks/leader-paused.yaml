about: >
  The leader's process is paused for five seconds, and then still believes that it is the leader.
topics: [clocks, raft]
duration: 60s
faults:
  - {kind: pause, target: leader, at: 5s, every: 11s, for: 5s, jitter: 2s}
