about: >
  Partitions with overlapping majorities. With a bridge, one server still reaches both halves; in a
  ring, each server reaches only its neighbours.
topics: [network]
duration: 70s
faults:
  - {kind: partition, shape: bridge, target: random, at: 5s, every: 25s, for: 10s}
  - {kind: partition, shape: ring, at: 18s, every: 25s, for: 8s}
