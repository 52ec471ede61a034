about: >
  The links of a random server and of the leader go down and up about once a second.
topics: [network]
duration: 60s
faults:
  - {kind: flap, target: random, by: 500ms, period: 1s, at: 5s, every: 20s, for: 12s}
  - {kind: flap, target: leader, by: 700ms, period: 1300ms, at: 12s, every: 20s, for: 8s}
