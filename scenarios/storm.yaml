storm: true
about: >
  A random mix of everything. The seed chooses the faults, the servers and the workload.
duration: 90s
recovery: {leader: 60s, write: 60s, converge: 120s, services: 180s}
seeds: 6
