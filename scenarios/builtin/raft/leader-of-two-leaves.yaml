about: >
  A leader leaves by a signal just after its only follower has crashed. When both start again with their disks, one of them
  must lead.
topics: [raft]
topology: {servers: 2, clients: 2}
workload: {rate: 2}
config: {}
agent: {leave_on_terminate: true}
duration: 45s
recovery: {brief: true, leader: 40s, write: 40s}
faults:
  - {kind: kill, target: follower, at: 25s, for: 10s}
  - {kind: restart, target: leader, at: 26s, for: 10s}
seeds: 2
