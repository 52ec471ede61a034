about: >
  An operator puts a client agent into maintenance while a fuzzer changes its services. The fuzzer's model must leave
  that mode to the operator.
topics: [discovery]
topology: {servers: 1, agents: 1, clients: 1}
workload: {rate: 4, keys: 1, agent_fuzzers: 1}
duration: 15s
recovery: {brief: true}
faults:
  - {kind: maint, target: a1, at: 6s, for: 6s}
