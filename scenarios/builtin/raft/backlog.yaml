about: >
  A server returns over a mildly bad link just as another one dies, and needs over 20 s to fetch what it has missed.
  Writes must wait for that, which is no miss of progress as long as the server keeps catching up.
topics: [raft]
topology: {servers: 3, clients: 3}
agent:
  sizes: {raft_message_entries: 4} # so that a short backlog takes long
workload: {rate: 60, mix: {put: 1}}
duration: 65s
recovery: {brief: true}
checks: {progress: holds}
faults:
  - {kind: slow-link, target: s3, by: 30ms, at: 4s}
  - {kind: loss, target: s3, rate: 2%, at: 4s}
  - {kind: partition, shape: isolate, target: s3, at: 5s, for: 30s}
  - {kind: kill, target: s2, at: 35s, for: 30s}
