about: >
  Two servers return with each other's addresses while the third is down. They must elect a leader, and keep one.
topics: [network, raft]
topology: {servers: 3, clients: 2}
workload: {rate: 5}
duration: 60s
recovery: {brief: true}
faults:
  - {kind: swap-addresses, target: s1, with: s2, at: 8s, for: 1s}
  - {kind: power, target: s3, at: 8s, for: 50s}
