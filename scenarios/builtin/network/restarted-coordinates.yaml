name: restarted-coordinates
about: >
  Nine agents in three zones of one region probe each other 3,000 times, so that their fitted coordinates drift away from
  Vivaldi's; fast probes let a minute stand for an hour. Then three of them restart. About ten probes later, they must
  have found their places among the others.
topics: [network, gossip]
topology: {servers: 1, agents: 8, clients: 1, zones: [east, north, west]}
network: {rtt: {east: {north: 1.4ms, west: 1.9ms}, north: {west: 1.5ms}}}
config: {all: {gossip_lan: {probe_interval: 20ms, probe_timeout: 10ms, suspicion_mult: 200}}}
workload: {rate: 1}
duration: 61s
faults:
  - {kind: kill, target: [a1, a2, a3], at: 59.75s, for: 10ms}
recovery: {brief: true}
limits: {coordinate_error: 11%}
seeds: 1
