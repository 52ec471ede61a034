# Short, since emulation is slow. It has an election, a partition, and a restart from the disk.
topology: {servers: 3, clients: 1}
duration: 10s
faults:
  - {kind: partition, shape: isolate, target: leader, at: 4s, for: 2s}
  - {kind: kill, target: follower, at: 7s, for: 1s}
