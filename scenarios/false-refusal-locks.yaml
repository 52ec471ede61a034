about: >
  Clients contend for a lock while a firewall refuses the connections to a leader that runs. Right after an election,
  an operator destroys the holder's session. The history of the lock stays linearizable, and no lock-delay ends early.
  Every second firewall is removed at about the time of the election. The servers have different multipliers.
topics: [locks, raft]
topology: {servers: 3, clients: 2}
agent: {raft_multiplier: 5, mixed: true}
workload: {rate: 10, contenders: 4, lock_delay: 12s}
duration: 100s
faults:
  - {kind: reject, target: leader, at: 15s, every: 44s, for: 16s}
  - {kind: reject, target: leader, at: 37s, every: 44s, for: 850ms}
  - {kind: expel, at: 16500ms, every: 22s}
