# two work on one job: a process that is started again knows of no lease
system: queue
seed: 1
clients: 6
duration: 8s
faults:
  - {kind: kill, target: q, at: 3s, every: 1s, for: 10ms}
