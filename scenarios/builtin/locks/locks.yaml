about: >
  Clients contend for a lock during crashes and partitions, while an operator destroys the holders' sessions. A
  holder that does not notice may continue to write for up to about the session's TTL. The lock-delay is
  longer, so two holders never write at the same time.
topics: [locks]
workload: {rate: 20, contenders: 4, lock_delay: 12s}
duration: 180s
faults:
  - {kind: expel, at: 12s, every: 17s, jitter: 8s}
  - {kind: kill, target: leader, at: 20s, every: 35s, for: 6s, jitter: 5s}
  - {kind: partition, shape: isolate, target: leader, at: 35s, every: 40s, for: 12s, jitter: 5s}
  - {kind: partition, shape: isolate, target: holder, at: 15s, every: 20s, for: 20s, jitter: 8s}
