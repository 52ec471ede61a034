about: >
  Clients fire user events on any agent during packet loss, crashes and partitions. No agent process lists
  an event twice, or drops one before its list is full. Three final events, fired after the faults, must
  reach every agent.
topics: [network, discovery, gossip]
topology: {servers: 3, agents: 4, clients: 1}
workload: {rate: 2, event_senders: 3}
duration: 80s
faults:
  - {kind: loss, rate: 0.1, duplicate: 0.3, reorder: 0.2, by: 50ms, at: 5s, for: 70s}
  - {kind: kill, target: agent, at: 12s, every: 17s, for: 6s, jitter: 8s}
  - {kind: kill, target: leader, at: 20s, every: 40s, for: 6s, jitter: 8s}
  - {kind: pause, target: agent, at: 25s, every: 30s, for: 8s, jitter: 8s}
  - {kind: partition, shape: halves, at: 35s, every: 30s, for: 10s, jitter: 8s}
