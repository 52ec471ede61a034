about: >
  The servers' clocks start up to ten minutes off, and jump by minutes.
topics: [clocks]
clocks: {skew: 10m}
duration: 60s
faults:
  - {kind: clock-jump, target: random, by: 3m, at: 6s, every: 9s, jitter: 3s}
  - {kind: clock-jump, target: leader, by: -7m, at: 10s, every: 14s, jitter: 3s}
  - {kind: partition, shape: isolate, target: leader, at: 20s, every: 20s, for: 6s}
