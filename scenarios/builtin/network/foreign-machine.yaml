about: >
  A machine is reinstalled for another cluster, and keeps its name and its address. Its former cluster must
  notice that the member is gone, although an agent of that name responds there.
topics: [network, discovery]
topology: {servers: 3, agents: 1, clients: 1}
workload: {rate: 1}
duration: 55s
recovery: {brief: true}
faults:
  - {kind: foreign-machine, target: a1, at: 6s, for: 45s}
