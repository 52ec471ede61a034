about: >
  A restarted server becomes the leader before it has learned of all members through gossip. It must not
  deregister nodes that it does not know yet, since their services, sessions and locks would be lost.
topics: [raft, discovery]
topology: {servers: 3, agents: 5, clients: 2}
workload: {rate: 10, registrars: 3}
duration: 120s
faults:
  - {kind: restart, target: random, at: 10s, every: 11s, for: 3s, jitter: 4s}
  - {kind: pause, target: leader, at: 15s, every: 11s, for: 8s, jitter: 2s}
  - {kind: partition, shape: isolate, target: agent, at: 7s, every: 9s, for: 12s, jitter: 5s}
  - {kind: partition, shape: isolate, target: random, protocol: udp, at: 9s, every: 13s, for: 9s, jitter: 3s}
