about: >
  A lock holder is paused until its session has expired, and resumes before the end of the lock-delay.
  Until then no other client gets the lock, so two holders never write at the same time.
topics: [locks]
topology: {servers: 3, clients: 1}
workload: {rate: 5, contenders: 5}
duration: 150s
faults:
  - {kind: pause, target: holder, at: 8s, every: 38s, for: 25s, jitter: 8s}
