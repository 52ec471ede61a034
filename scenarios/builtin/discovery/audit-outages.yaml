about: >
  A blocking query must outlast broken connections and a silent server, but fail in time when its agent is cut off. Its
  error is what makes a program give up its lock.
topics: [discovery]
topology: {servers: 3, agents: 1, clients: 1}
workload: {rate: 1, keys: 1, audits: [outages]}
duration: 90s
