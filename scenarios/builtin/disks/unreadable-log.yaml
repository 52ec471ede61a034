about: >
  A follower cannot read the committed entries that it must apply, since they have left its cache. raft then panics, which is
  a known limit. No acknowledged write may be lost, and the server must work again once its disk does.
topics: [disks]
topology: {servers: 3, clients: 2}
agent: {sizes: {raft_cache_size: 256}}
workload: {rate: 10, keys: 2}
duration: 16s
recovery: {each_leads: true}
faults:
  - {kind: partition, shape: isolate, target: s2, at: 5s, for: 4s} # it then gets many entries at once
  - {kind: disk-error, target: s2, operation: read, file: "*.wal", rate: 1, at: 8s}
