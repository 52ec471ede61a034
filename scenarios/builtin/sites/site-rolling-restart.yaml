name: site-rolling-restart
about: >
  The servers are restarted one after another. Does any application notice? The leader hands over before it stops,
  so writes must pause for less than a second, and no session may end.
topics: [sites]
topology: {servers: 5, agents: 12, clients: 3, zones: [east, north, west]}
config: {}
workload: {rate: 10, via: agents}
duration: 130s
faults:
  - {kind: restart, target: all, at: 30s, stagger: 20s, for: 3s}
recovery: {brief: true}
limits: {write_outage: 1s, false_failures: 0, sessions_lost: 0}
seeds: 1
