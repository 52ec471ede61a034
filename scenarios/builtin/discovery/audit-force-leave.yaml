about: >
  A client agent dies, is forced to leave and pruned, and returns.
topics: [discovery]
topology: {servers: 1, agents: 1, clients: 1}
workload: {rate: 0.5, keys: 1, audits: [force-leave]}
duration: 110s
