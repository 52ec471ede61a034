about: >
  One client agent serves most routes of the API and the web UI, and connects to each of seven servers over TLS.
  It keeps these connections, and their memory is no leak.
topics: [network]
topology: {servers: 7, agents: 1, clients: 2}
agent: {encryption: rotating}
workload: {via: agents, rate: 10, fuzzers: 1, agent_fuzzers: 1, viewers: 1, tenants: 1}
duration: 30s
faults:
  - {kind: pause, target: leader, at: 10s, every: 10s, for: 3s}
