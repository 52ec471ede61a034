about: >
  Servers resolve the name of a key server while their disks stall, and then lose their power. A lookup must not wait
  for the disk: the simulated processes share Go's resolver, so one that died in a lookup would block all later ones.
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
