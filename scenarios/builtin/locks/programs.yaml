about: >
  Programs use Consul's Go client: a lock, a semaphore, watch plans, and services with TTL checks. Leaders
  are killed and client agents restart. Once the programs have recovered, a released lock must go
  to a waiting program within 8 seconds.
topics: [locks, discovery]
topology: {servers: 3, agents: 3, clients: 1}
workload: {rate: 5, programs: 4}
duration: 60s
faults:
  - {kind: kill, target: leader, at: 15s, every: 25s, for: 5s, jitter: 4s}
  - {kind: restart, target: agent, at: 22s, every: 15s, for: 3s, jitter: 4s}
