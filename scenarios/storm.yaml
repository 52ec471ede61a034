storm: true
focus: each
about: >
  A random test: the seed chooses the cluster, the workload and the faults.
duration: 60s # of broad storms; a focus chooses its own
recovery: {leader: 60s, write: 60s, converge: 120s, services: 180s}
seeds: 6
