about: >
  The servers are stopped and restarted one after the other, as in an upgrade.
topics: [raft, upgrades]
duration: 80s
faults:
  - {kind: restart, target: s1, at: 6s, every: 35s, for: 4s}
  - {kind: restart, target: s2, at: 13s, every: 35s, for: 4s}
  - {kind: restart, target: s3, at: 20s, every: 35s, for: 4s}
  - {kind: restart, target: s4, at: 27s, every: 35s, for: 4s}
  - {kind: restart, target: s5, at: 34s, every: 35s, for: 4s}
