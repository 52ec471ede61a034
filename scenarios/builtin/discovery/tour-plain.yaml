about: >
  The whole tour of a plain site without random faults: each chore, in an order that the seed draws, and a lap after each.
topics: [discovery, locks]
topology: {servers: 3, agents: 2, clients: 1}
workload: {rate: 2}
duration: 10s
recovery: {brief: true, tour: true}
seeds: 6
