name: default-timing
about: >
  With the agent's own timing the first election takes over 5 s, and requests pile up until then. They must all end, and
  leave nothing behind.
topics: [raft]
topology: {servers: 3, clients: 3}
config: {}
workload: {rate: 40, keys: 3, watchers: 1}
duration: 40s
seeds: 1
