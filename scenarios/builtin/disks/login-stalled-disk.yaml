about: >
  Servers resolve the name of a key server while their disks stall, and then lose their power. A process that dies
  in a lookup must not block the lookups of later ones.
topics: [disks, access]
seed: 4
seeds: 1
topology: {servers: 3, clients: 1}
workload: {rate: 4, keys: 1, logins: 2}
duration: 30s
recovery: {brief: true, services: 60s}
faults:
  - {kind: disk-stall, target: all, at: 8s, for: 18s}
  - {kind: power, target: all, at: 25s, for: 2s}
