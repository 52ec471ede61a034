about: >
  Nodes without an agent are deregistered while the leader marks them as failed. They must not return
  to the catalog.
topics: [discovery]
topology: {servers: 3, clients: 1}
workload: {rate: 0.5, keys: 1, audits: [absent-nodes]}
duration: 160s
