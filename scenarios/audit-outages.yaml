about: >
  The error of a blocking query is what makes a program give up its lock. It must not come because connections break
  or a server is silent, and it must come in time when the agent is cut off.
topics: [discovery]
topology: {servers: 3, agents: 1, clients: 1}
workload: {rate: 1, keys: 1, audits: [outages]}
duration: 90s
