# not linearizable: each node considers the other dead, so both are primary
system: register
seed: 1
clients: 6
duration: 12s
faults:
  - {kind: partition, shape: isolate, target: b, at: 5s, for: 6s}
