system: notes
seed: 2
clients: 4
duration: 11s
faults:
  - {kind: power, at: 5s, every: 300ms, for: 10ms, target: b}
