about: >
  A Consul snapshot is restored with a grace period. A restored session expires and a restored node fails
  only after that period, although the clock jumps forward.
topics: [clocks, locks]
topology: {servers: 1, clients: 1}
workload: {rate: 0.5, keys: 1, audits: [grace]}
duration: 180s
faults:
  - {kind: clock-jump, target: s1, at: 18s, by: 10m}
  - {kind: clock-jump, target: s1, at: 80s, by: 10m}
