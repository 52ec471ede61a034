# The leader has no local agent, and is cut off until the lock has passed on. Clients still reach it.
system: remote-fixed
seed: 1
duration: 100s
every: 200ms
faults:
  - {kind: kill, target: b, at: 1s, for: 14s} # so that a becomes the leader
  - {kind: partition, shape: isolate, target: a, at: 20s, for: 80s}
