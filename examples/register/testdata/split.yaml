# not linearizable: each node considers the other dead, so both are primary
system: register
seed: 1
clients: 3
duration: 40s
faults: # repeated, since a client sees the split in only half of the partitions
  - {kind: partition, shape: isolate, target: random, at: 2s, every: 2s, for: 1500ms}
