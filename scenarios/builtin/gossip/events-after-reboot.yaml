about: >
  Client agents lose their power while events are fired, and at first cannot open connections for gossip, so that other members
  make the first contact. No agent lists an event again that it had before.
topics: [gossip]
topology: {servers: 1, agents: 3, clients: 1}
workload: {rate: 1, event_senders: 1}
duration: 70s
faults:
  - {kind: power, target: [a1, a2], at: 25s, for: 2s}
  - {kind: partition, target: [a1, a2], protocol: tcp, port: serf_lan, connections: outbound, at: 26s, for: 40s}
