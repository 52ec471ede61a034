about: >
  Clients contend for a lock while a firewall refuses the connections to a leader that runs. Right after the election,
  an operator destroys the holder's session, which must outlast the election timeout. The history of the lock stays
  linearizable. Every second firewall is removed at about the time of the election.
topics: [locks, raft]
topology: {servers: 3, clients: 2}
agent: {raft_multiplier: 5}
workload: {rate: 10, contenders: 4, lock_delay: 12s}
duration: 100s
faults:
  - {kind: reject, target: leader, at: 15s, every: 44s, for: 16s}
  - {kind: reject, target: leader, at: 37s, every: 44s, for: 850ms}
  - {kind: expel, at: 16500ms, every: 22s}
