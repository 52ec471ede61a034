about: >
  A server and a client agent are cut off, and an operator destroys the sessions of the locks' holders. All links lose 1 % of their packets
  throughout. That delays a message only briefly, so each holder must still be told to stop before its successor starts.
topics: [locks, network]
topology: {servers: 3, agents: 1, clients: 1}
workload: {rate: 1, programs: 4}
duration: 50s
recovery: {brief: true}
faults:
  - {kind: loss, rate: 1%, at: 5s}
  - {kind: partition, shape: isolate, target: [s2, a1], at: 15s}
  - {kind: expel, at: 16s}
