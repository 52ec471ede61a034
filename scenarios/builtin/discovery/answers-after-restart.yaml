about: >
  Servers restart one after the other while services are resolved through the DNS of client agents. No
  answer may omit an instance that has long been healthy, so a restarted server must not respond from its
  own state before it has caught up.
topics: [discovery]
topology: {servers: 3, agents: 6, clients: 2}
workload: {rate: 40, keys: 8}
duration: 100s
faults:
  - {kind: restart, target: s1, at: 20s, every: 24s, for: 2s}
  - {kind: restart, target: s2, at: 28s, every: 24s, for: 2s}
  - {kind: restart, target: s3, at: 36s, every: 24s, for: 2s}
checks: {bounds: holds}
