about: >
  The network loses 30 % of its packets, and suspicions and refutations fill the rest. User events must still reach
  all agents within seconds. With one gossip target, 45 agents stand for a much larger pool. Events are repeated often
  enough to miss nobody by chance, and suspicions last too long for anybody to be declared failed.
topics: [network, discovery, gossip]
topology: {servers: 1, agents: 44, clients: 1}
config: {all: {gossip_lan: {gossip_nodes: 1, retransmit_mult: 8, suspicion_mult: 100}}}
workload: {rate: 1, event_senders: 1}
real_joins: true # their gossip helps to fill the packets
duration: 60s
faults:
  - {kind: loss, rate: 30%, at: 35s}
recovery: {brief: true, write: 90s, services: 180s}
limits: {event_spread: 3s}
seeds: 1
