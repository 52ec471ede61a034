about: >
  Leaders are killed repeatedly while disks are slow and clients read. A new leader must not serve consistent reads
  before it has applied all writes that its predecessor acknowledged.
topics: [raft]
disk: {sync: 120ms}
topology: {servers: 3, clients: 12}
workload: {rate: 80, keys: 2, mix: {get: 80, put: 20}, stick: true, timeout: 1s}
duration: 80s
faults:
  - {kind: kill, target: leader, at: 6s, every: 6s, for: 1s, jitter: 3s}
