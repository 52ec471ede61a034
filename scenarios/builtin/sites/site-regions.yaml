name: site-regions
about: >
  One cluster is stretched over three regions of AWS. What does a request cost in each, and do the coordinates learn
  the distances? A write takes a round trip to the leader, and another from there to the nearest majority.
topics: [sites, gossip]
topology: {servers: 3, agents: 12, clients: 3, zones: [us-east-1, us-west-2, eu-west-1]}
network: {rtt: "geo:aws"}
config: {}
workload: {rate: 5, via: agents}
duration: 150s
recovery: {brief: true}
limits: {write_latency: 1s, coordinate_error: 20%, false_failures: 0}
seeds: 1
