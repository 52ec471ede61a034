about: >
  Several clients send the same blocking query to a client agent, with different tokens, and one of them after
  further writes. None may get the result for another token, or one from before its query.
topics: [access]
topology: {servers: 3, agents: 1, clients: 1}
workload: {rate: 1, keys: 1, audits: [equal-queries]}
duration: 30s
