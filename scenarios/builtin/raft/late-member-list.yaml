about: >
  The servers restart while their gossip port is closed, and elect a leader that knows no members. After a minute it
  marks their nodes as failed, one by one on slow disks. Meanwhile the port opens, and it hears of the members. It must
  not take those that its earlier list lacks for members that gossip has removed.
topics: [raft, discovery]
topology: {servers: 3, agents: 10, clients: 1}
workload: {rate: 0.5}
duration: 85s
recovery: {brief: true}
faults:
  - {kind: reject, target: all, port: serf_lan, at: 8s, for: 64s}
  - {kind: kill, target: all, at: 8100ms, for: 500ms}
  - {kind: disk-slow, target: all, by: 700ms, at: 68s, for: 15s}
seeds: 3
