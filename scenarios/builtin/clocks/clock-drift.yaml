about: >
  The servers' clocks run at changing rates between 0.8 and 1.25.
topics: [clocks]
clocks: {rates: [0.8, 1.25]}
duration: 60s
faults:
  - {kind: clock-drift, target: random, rate: 1.25, at: 6s, every: 14s, for: 9s}
  - {kind: clock-drift, target: leader, rate: 0.8, at: 9s, every: 14s, for: 9s}
  - {kind: partition, shape: isolate, target: leader, at: 16s, every: 18s, for: 6s}
