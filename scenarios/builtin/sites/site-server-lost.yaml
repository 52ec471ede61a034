name: site-server-lost
about: >
  The leader is killed, and later a follower and the next leader lose their power. Writes must resume no later than just
  after the election timeout of 5 s. No lookup may fail, and no request but the first writes that were sent to a silent server.
topics: [sites]
topology: {servers: 3, agents: 6, clients: 1}
config: {}
workload: {rate: 2, via: agents, timeout: 10s}
duration: 105s
faults:
  - {kind: kill, target: leader, at: 25s, for: 15s}
  - {kind: power, target: follower, at: 55s, for: 15s}
  - {kind: power, target: leader, at: 85s, for: 15s}
recovery: {brief: true}
limits: {write_outage: 6.5s, requests_failed: 1%, dns_failed: 0, sessions_ended: 0}
seeds: 1
