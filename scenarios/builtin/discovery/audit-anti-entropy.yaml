about: >
  An agent with ACLs authorizes changes to its registrations, reverts changes in the catalog, expires
  TTL checks and deregisters critical services on time, although its clock jumps.
topics: [discovery, access]
topology: {servers: 1, agents: 1, clients: 1}
workload: {rate: 1, keys: 1, audits: [agent-permissions, anti-entropy]}
duration: 140s
faults:
  - {kind: clock-jump, target: a1, at: 16s, by: 10m}
  - {kind: clock-jump, target: a1, at: 70s, by: -20m}
