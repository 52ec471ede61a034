about: >
  A leader leaves while its pending writes need over ten seconds on the slow link to its only follower. It must wait for them and
  remove itself, so that the follower leads alone, long before the other server returns.
topics: [raft]
topology: {servers: 2, clients: 2}
workload: {rate: 2, mix: {put: 100}, value_size: 25000}
config: {}
duration: 105s
recovery: {brief: true, leader: 40s, write: 40s}
faults:
  - {kind: throttle, target: leader, bandwidth: 200000, at: 20s, for: 45s}
  - {kind: leave, target: leader, at: 31s, for: 70s}
limits: {write_outage: 65s}
seeds: 2
