about: >
  The sessions of all contenders for a lock depend on the health of one client agent and of its service
  named job. The agent restarts, and the service fails and recovers at random. A contender destroys its old
  session before it creates a new one. In the end the service is healthy and a contender gets the lock.
topics: [locks]
topology: {servers: 3, agents: 1, clients: 1}
workload: {rate: 2, contenders: 2, sessions: health, lock_delay: 6s}
duration: 45s
faults:
  - {kind: restart, target: agent, at: 10s, every: 12s, for: 4500ms, jitter: 1s}
seeds: 4
