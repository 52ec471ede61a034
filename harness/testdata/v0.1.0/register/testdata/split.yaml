# not linearizable: each of the two takes the other for dead
system: register
seed: 1
clients: 3
duration: 40s
faults: # repeated, since a client sees the split in only half of the partitions
  - {kind: partition, shape: isolate, target: random, at: 2s, every: 2s, for: 1500ms}
