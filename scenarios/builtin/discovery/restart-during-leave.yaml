about: >
  A client agent starts while its only server leaves, and hears of that leave before it knows the server. When the
  server returns, serf lists it as leaving, and later as alive without an event. The agent must use it again.
topics: [discovery]
topology: {servers: 1, agents: 1, clients: 1}
workload: {rate: 2, via: agents, mix: {put: 100}}
duration: 25s
recovery: {brief: true}
faults:
  - {kind: kill, target: a1, at: 5s, for: 12s}
  - {kind: leave, target: s1, at: 15s, for: 5s}
