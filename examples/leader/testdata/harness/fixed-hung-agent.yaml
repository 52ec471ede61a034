# The leader's agent hangs until the lock has passed on. Clients still reach the leader.
system: fixed
seed: 1
duration: 80s
every: 200ms
faults:
  - {kind: kill, target: b, at: 1s, for: 14s} # so that a becomes the leader
  - {kind: pause, target: a/agent, at: 20s, for: 60s}
