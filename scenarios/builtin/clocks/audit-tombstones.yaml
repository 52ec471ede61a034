about: >
  The leader removes the tombstones of deleted keys after 15 minutes, although its clock jumps.
topics: [clocks]
topology: {servers: 1, clients: 1}
workload: {rate: 0.1, keys: 1, audits: [tombstones]}
duration: 980s
faults:
  - {kind: clock-jump, target: s1, at: 200s, by: 20m}
