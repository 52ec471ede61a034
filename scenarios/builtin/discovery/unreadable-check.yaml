about: >
  A client agent restarts while its disk fails the reads of its saved checks. It must not start without them, since their services would
  count as passing.
topics: [discovery, disks]
topology: {servers: 1, agents: 1, clients: 1}
workload: {rate: 2, registrars: 3}
duration: 24s
recovery: {brief: true}
faults:
  - {kind: disk-error, target: a1, operation: read, file: "/data/checks/*", rate: 1, at: 14s, for: 6s}
  - {kind: kill, target: a1, at: 15s, for: 1s}
