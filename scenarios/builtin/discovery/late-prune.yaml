about: >
  An operator runs force-leave for failed client agents just as they return, half of the time with -prune. The message
  reaches some agents after the return. They must keep the live members.
topics: [discovery, gossip]
topology: {servers: 3, agents: 4, clients: 1}
workload: {rate: 1}
network: {latency: 20ms}
duration: 45s
recovery: {brief: true}
faults:
  - {kind: pause, target: a1, at: 6s, for: 20s}
  - {kind: pause, target: a2, at: 6s, for: 20s}
  - {kind: pause, target: a3, at: 6s, for: 20s}
  - {kind: pause, target: a4, at: 6s, for: 20s}
  - {kind: force-leave, target: a1, with: s1, at: 25900ms}
  - {kind: force-leave, target: a2, with: s2, at: 25900ms}
  - {kind: force-leave, target: a3, with: s3, at: 25900ms}
  - {kind: force-leave, target: a4, with: s1, at: 25900ms}
seeds: 1
