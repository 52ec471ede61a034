name: site-server-stays-down
about: >
  A follower is killed, and stays down for long after gossip has noticed. Meanwhile a service fails and recovers. All that
  applications use must go on: reads, writes, watches, sessions, health checks and DNS.
topics: [sites]
topology: {servers: 3, agents: 4, clients: 3}
network: {latency: 10ms}
config: {}
applications: {session_ttl: 10s, check_interval: 5s}
workload: {rate: 10, keys: 2, timeout: 10s, watchers: 1}
duration: 85s
faults:
  - {kind: kill, target: follower, at: 25s, for: 60s}
  - {kind: service-down, target: a1, at: 45s, for: 25s}
recovery: {brief: true}
limits: {watch_delay: 3s, sessions_ended: 0, dns_dead: 10s, dns_missing: 10s}
seeds: 1
