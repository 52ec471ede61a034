about: >
  A member is often suspected and refutes this, so its gossip incarnation number is high. Then it crashes
  and restarts with a low number. The other members must soon see it alive.
topics: [network, discovery, gossip]
topology: {servers: 3, agents: 5, clients: 1}
workload: {rate: 3}
duration: 121s
recovery: {members: 15s}
faults:
  - {kind: flap, target: a1, at: 4s, by: 2400ms, period: 4s, for: 101s}
  - {kind: kill, target: a1, at: 110s, for: 10s}
