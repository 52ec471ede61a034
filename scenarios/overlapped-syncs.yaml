about: >
  Each sync takes about 20 ms. The leader sends an entry during its own sync, so a write waits for one disk, and not for
  two in turn.
topics: [disks, raft]
topology: {servers: 3, clients: 1}
disk: {sync: 20ms}
workload: {rate: 5, mix: {put: 100}}
duration: 60s
limits: {write_latency: 1s}
