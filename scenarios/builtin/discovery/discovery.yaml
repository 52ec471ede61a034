about: >
  Client agents find the servers through a program, which at first fails, or prints nothing or an outdated
  address. Two of them leave and return. Afterwards all are members, and the catalog has their services.
topics: [discovery]
agent: {discovery: true}
topology: {servers: 3, agents: 5, clients: 1}
workload: {rate: 5, registrars: 1}
duration: 40s
recovery: {members: 60s}
faults:
  - {kind: leave, target: a1, at: 20s, for: 3s, jitter: 4s}
  - {kind: leave, target: a2, at: 28s, for: 3s, jitter: 4s}
