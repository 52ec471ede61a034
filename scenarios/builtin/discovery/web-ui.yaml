about: >
  Clients open the home page of the web UI on client agents and change health checks, while
  leaders die and the network splits. The page that shows a change must agree with the health API.
topics: [discovery]
topology: {servers: 3, agents: 2, clients: 1}
workload: {rate: 1, viewers: 3, via: agents}
duration: 60s
faults:
  - {kind: kill, target: leader, at: 15s, every: 30s, for: 6s, jitter: 5s}
  - {kind: partition, shape: halves, at: 30s, for: 8s}
