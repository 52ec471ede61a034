about: >
  Short runs of three servers and a few KV clients, for comparing search strategies. The search adds random faults.
topology: {servers: 3, clients: 3}
workload: {rate: 20, keys: 2}
disk: {sync: 5ms}
duration: 30s
recovery: {leader: 60s, write: 60s, converge: 120s}
explore:
  servers: [3, 3]
  kinds: [partition, loss, slow-link, kill, power, restart, pause, clock-drift, disk-slow, disk-stall]
