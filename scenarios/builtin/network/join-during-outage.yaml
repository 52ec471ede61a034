about: >
  An operator joins a client agent with another cluster just when all its own servers are down. The agent moves there.
  The operator stops the other cluster's server and joins the agent to its own again, and the cluster must recover.
topics: [network, discovery]
topology: {servers: 3, agents: 1, clients: 1}
workload: {rate: 2, mix: {get: 1, put: 1}, via: agents, sentinels: true}
duration: 20s
recovery: {brief: true}
allow: {unchecked: true} # the move to another cluster
faults:
  - {kind: power, target: all, at: 8s, for: 6s}
  - {kind: foreign-join, target: a1, at: 9s, for: 2s}
