about: >
  One of two servers leaves and returns, and its links drop large packets before it has a vote again. An operator then
  runs leave at the only voter. That must be refused, since no server would lead afterwards.
topics: [raft]
topology: {servers: 2, clients: 2}
workload: {rate: 10}
duration: 56s
recovery: {brief: true}
strict: true
faults:
  - {kind: leave, target: s2, at: 8s, for: 8s}
  - {kind: gray, target: s2, size: 1000, on: logged, of: s1, line: adding a server to the raft group, at: 12s, for: 25s}
  - {kind: leave, target: s1, on: logged, of: s1, line: adding a server to the raft group, at: 12s, after: 2s, for: 36s, optional: true}
  # An optional action may be left out. This harmless fault may not, so the run fails unless the action begins.
  - {kind: clock-jump, target: s2, by: 1s, on: action-begins, of: s1, line: leave, at: 12s}
limits: {write_outage: 12s}
seeds: 2
