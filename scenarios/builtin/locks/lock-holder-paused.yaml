about: >
  A lock holder is paused until its session and the lock-delay have ended. If it was about to write,
  the write can arrive after those of the next holder. The lock does not prevent this, but the fencing
  token lets the protected resource reject the write.
topics: [locks]
workload: {rate: 20, contenders: 8, lock_delay: 1s}
duration: 300s
faults:
  - {kind: pause, target: holder, at: 10s, every: 6s, for: 35s, jitter: 4s}
checks: {exclusive: violated}
