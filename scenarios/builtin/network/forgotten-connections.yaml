about: >
  A firewall silently drops its state for a server's connections: packets of existing connections are
  lost, while new connections work.
topics: [network]
duration: 80s
workload: {watchers: 2}
faults:
  - {kind: forget, target: leader, at: 8s, every: 20s, for: 15s, jitter: 3s}
  - {kind: forget, target: random, at: 15s, every: 13s, for: 10s, jitter: 3s}
