about: >
  The leader sends an entry to its followers during its own sync, so a write waits for one disk, and not for two in
  turn. Each sync takes about 5 ms.
topics: [disks, raft]
topology: {servers: 3, clients: 1}
disk: {sync: 5ms}
workload: {rate: 10, mix: {put: 100}}
duration: 150s
limits: {write_latency: 16ms}   # about 14 ms; with two syncs in turn, 19 ms
