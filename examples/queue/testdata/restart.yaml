# two workers have the same job: a restarted process has lost all leases
system: queue
seed: 1
clients: 6
duration: 8s
faults:
  - {kind: kill, target: q, at: 3s, every: 1s, for: 10ms}
