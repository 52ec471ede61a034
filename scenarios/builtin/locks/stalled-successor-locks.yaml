about: >
  A leader is replaced behind a firewall, and its disk stalls as it stores its successor's term. So its blocking queries
  go on waiting for its own state, while it can reach the successor. An operator destroys the sessions of the locks'
  holders, each of which must be told to stop before the next one starts.
topics: [locks, disks]
topology: {servers: 3, agents: 1, clients: 1}
agent: {raft_multiplier: 5}
workload: {rate: 0.2, mix: {get: 90, put: 10}, programs: 6}
recovery: {brief: true}
duration: 55s
faults:
  - {kind: disk-stall, target: here, on: term-write, nth: 3, at: 19s}
  - {kind: reject, target: leader, at: 20s, for: 1200ms}
  - {kind: expel, at: 27s}
