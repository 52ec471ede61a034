about: >
  Disk syncs are slow on a majority of the servers and on the leader in turn. At times a server's disk stalls.
topics: [disks]
disk: {sync: 2ms}
duration: 70s
faults:
  - {kind: disk-slow, target: majority, by: 80ms, at: 5s, every: 25s, for: 10s}
  - {kind: disk-slow, target: leader, by: 400ms, at: 16s, every: 25s, for: 8s}
  - {kind: disk-stall, target: random, at: 25s, every: 25s, for: 4s}
