about: >
  Lock sessions depend on the health of a client agent and of its service named job.
  When either fails, the session must end in time, and another client must get the lock.
  Writes of successive holders must not interleave.
topics: [locks]
topology: {servers: 3, agents: 5, clients: 1}
workload: {rate: 2, contenders: 5, sessions: health, lock_delay: 6s}
duration: 150s
faults:
  - {kind: kill, target: agent, at: 20s, every: 30s, for: 60s, jitter: 10s}
checks: {bounds: holds}
