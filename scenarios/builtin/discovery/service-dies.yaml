about: >
  Services fail and recover, and agents die, without any other fault. The catalog must show a service's
  new status within its check's interval and timeout plus 1 s, and a dead agent within gossip's detection time.
topics: [discovery]
topology: {servers: 3, agents: 6, clients: 1}
workload: {rate: 2, health_watchers: 4}
duration: 150s
faults:
  - {kind: kill, target: a1, at: 30s, for: 100s}
  - {kind: power, target: a2, at: 45s, for: 90s}
checks: {bounds: holds}
