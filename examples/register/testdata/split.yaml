# not linearizable: each node considers the other dead, so both are primary
system: register
seed: 1
clients: 2
duration: 8s
faults:
  - {kind: partition, shape: isolate, target: b, at: 5s, for: 2s}
