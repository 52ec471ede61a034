about: >
  Client agents lose their power while events are fired, and start before their network, so that the leader makes the
  first contact. No agent lists an event again that it had before.
topics: [gossip]
topology: {servers: 1, agents: 3, clients: 1}
workload: {rate: 1, event_senders: 1}
duration: 70s
faults:
  - {kind: power, target: [a1, a2], at: 30s, for: 15s}
  - {kind: reject, target: [a1, a2], at: 44s, for: 6s, jitter: 500ms}
