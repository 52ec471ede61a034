about: >
  Twice, for 22 s, all links lose a fifth of their packets, duplicate some and deliver many out of order.
topics: [network]
duration: 60s
recovery: {leader: 30s, write: 30s, converge: 60s}
faults:
  - {kind: loss, rate: 0.2, duplicate: 0.1, reorder: 0.2, by: 30ms, at: 4s, every: 28s, for: 22s}
