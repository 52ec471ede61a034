about: >
  The last server of the earlier release leaves for a restart, as with leave_on_terminate. That must not complete the
  upgrade, which would shut it out.
topics: [upgrades]
upgrade: {from: 1eac0f39, upgraded: [s1, s2]}
topology: {servers: 3, clients: 1}
workload: {rate: 2, keys: 1}
duration: 90s
faults:
  - {kind: leave, target: s3, at: 10s, for: 50s}
  - {kind: upgrade, target: s3, at: 80s}
seeds: 1
