# The leader is cut off until the lock has passed on. Clients still reach it.
system: app
seed: 1
duration: 80s
faults:
  - {kind: kill, target: b, at: 1s, for: 14s} # so that a becomes the leader
  - {kind: partition, shape: isolate, target: a, at: 20s, for: 60s}
