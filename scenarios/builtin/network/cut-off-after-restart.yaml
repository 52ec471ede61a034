about: >
  A server is cut off just after its restart, when it may not have caught up. Stale reads from one process
  are monotonic, unless X-Consul-LastContact shows that it has not caught up with a leader since it started.
topics: [network, raft]
topology: {servers: 3, clients: 6}
workload: {rate: 200, keys: 2, reads: stale, stick: true, mix: {get: 70, put: 30}}
duration: 60s
allow: {unchecked: true} # stale reads need not be linearizable
faults:
  - {kind: kill, target: s2, at: 8s, every: 16s, for: 2s}
  - {kind: partition, shape: isolate, target: s2, at: 10.3s, every: 16s, for: 10s, jitter: 300ms}
seeds: 3
