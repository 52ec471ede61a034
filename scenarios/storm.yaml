storm: true
about: >
  A random test: the seed chooses the cluster, the workload and the faults.
duration: 90s
recovery: {leader: 60s, write: 60s, converge: 120s, services: 180s}
seeds: 6
