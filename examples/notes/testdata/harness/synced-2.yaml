# not linearizable: the history of note-b
system: synced
seed: 2
clients: 1
duration: 6s
faults:
  - {kind: power, at: 5s, for: 10ms, target: b}
