name: site-zone-outage
about: >
  One of three zones is cut off for 20 s. What do the applications in the other two notice? Writes pause for an
  election if the leader was there, and DNS names its instances for a while, but no other node may be marked as failed.
  Within 3 s of its return, the zone must be back in the catalog.
topics: [sites]
topology: {servers: 5, agents: 36, clients: 3, zones: [east, north, west]}
network:
  rtt:
    east: {east: 0.3ms, north: 1.2ms, west: 2ms}
    north: {north: 0.3ms, west: 1.6ms}
    west: {west: 0.3ms}
config: {}
workload: {rate: 5, via: agents}
duration: 70s
faults:
  - {kind: partition, shape: isolate, target: east, at: 30s, for: 20s}
recovery: {brief: true}
limits: {false_failures: 0, sessions_lost: 0, readmission: 3s, write_outage: 40s}
seeds: 1
