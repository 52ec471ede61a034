about: >
  One after the other, machines change their address, name, role or disk, or are replaced. The raft group, the catalog
  and DNS must follow.
topics: [discovery, raft]
topology: {servers: 3, agents: 2, clients: 2}
workload: {rate: 5}
duration: 80s
recovery: {brief: true}
faults:
  - {kind: readdress, target: a1, at: 6s, for: 1s}
  - {kind: rename, target: follower, at: 6s, for: 1s}
  - {kind: clone, target: a2, with: a1, at: 25s, for: 10s}
  - {kind: switch-role, target: leader, at: 25s, for: 10s}
  - {kind: rename, target: a1, at: 45s, for: 1s}
  - {kind: wipe, target: follower, at: 50s, for: 1s}
  - {kind: no-descriptors, target: leader, at: 65s, for: 3s}
  - {kind: replace, target: leader, at: 72s, for: 5s}
