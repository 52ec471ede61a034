about: >
  Client agents leave and restart in the same moment, and find each other before they find the leader. The leader may then
  remove one that has just registered again. Anti-entropy must bring its services back.
topics: [discovery, gossip]
topology: {servers: 3, agents: 5, clients: 1}
agent: {leave_on_terminate: true, rejoin_after_leave: true, discovery: true}
workload: {rate: 1}
duration: 27s
recovery: {brief: true}
faults:
  - {kind: restart, target: agents, at: 12s, for: 9s}
seeds: 1
