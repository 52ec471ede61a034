about: >
  As in swapped-addresses, but a client agent tells the two servers their former addresses. Each takes the other for a
  copy until gossip has found those dead. Then writes must resume; the check progress must not ask for them sooner.
topics: [network, raft]
topology: {servers: 3, agents: 1, clients: 2}
workload: {rate: 5}
duration: 55s
recovery: {brief: true}
faults:
  - {kind: swap-addresses, target: s2, with: s3, at: 8s, for: 1s}
  - {kind: power, target: s1, at: 8s, for: 45s}
