# not linearizable: each of the two takes the other for dead
system: register
seed: 1
clients: 6
duration: 12s
faults:
  - {kind: partition, shape: isolate, target: b, at: 5s, for: 6s}
