about: >
  The disks of all servers are full at the same time. Writes are refused and stale reads continue.
  Once there is space, writes work again without operator intervention.
topics: [disks]
topology: {servers: 3, agents: 2, clients: 3}
workload: {rate: 20, reads: stale}
duration: 50s
recovery: {leader: 15s, write: 15s}
allow: {unchecked: true} # stale reads need not be linearizable
faults:
  - {kind: disk-full, target: all, at: 10s, for: 20s}
