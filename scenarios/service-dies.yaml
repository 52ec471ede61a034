about: >
  Services fail and recover, and agents die, without any other fault. The catalog must show this
  within the interval and timeout of a check plus 1 s, or the time that gossip needs to detect a dead member.
topology: {servers: 3, agents: 6, clients: 1}
workload: {rate: 2, health_watchers: 4}
duration: 150s
faults:
  - {kind: kill, target: a1, at: 30s, for: 100s}
  - {kind: power, target: a2, at: 45s, for: 90s}
checks: {bounds: holds}
