about: >
  The leader's disk stalls for a long time. Another server must take over, although the leader could
  still send heartbeats.
topics: [disks]
duration: 100s
workload: {rate: 40}
checks: {outage: 25s}
faults:
  - {kind: disk-stall, target: leader, at: 10s, every: 50s, for: 40s}
