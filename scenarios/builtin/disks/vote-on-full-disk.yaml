about: >
  A server is asked for its vote while its disk is full, and the next leader is killed 150 ms after its election.
  The server must not grant a vote that it cannot store, since it could vote again in that term.
topics: [disks, raft]
topology: {servers: 3, clients: 1}
workload: {rate: 2, keys: 1}
schedule: {kind: pct, depth: 1}
duration: 24s
faults:
  - {kind: disk-full, target: follower, at: 5s, for: 2800ms}
  - {kind: kill, target: leader, at: 5001ms, for: 3s}
  - {kind: kill, target: here, on: elected, at: 5s, after: 150ms, for: 6s}
