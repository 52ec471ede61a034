about: >
  All links lose 1 % of their packets, the clocks of all servers drift by 200 ppm, and a follower is down for 25 s.
  Such mild faults excuse no stall: the other two servers must keep serving.
topics: [network, clocks]
topology: {servers: 3, clients: 3}
workload: {rate: 8}
duration: 45s
recovery: {brief: true}
faults:
  - {kind: loss, rate: 1%, at: 5s}
  - {kind: clock-drift, target: all, rate: 200ppm, at: 5s}
  - {kind: kill, target: follower, at: 15s, for: 25s}
