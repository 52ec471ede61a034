about: >
  Servers crash or lose power at several steps of writing and sending a vote, or after writing a term.
  No server may vote twice in a term.
topics: [disks, raft]
disk: {sync: 3ms}
workload: {rate: 40, keys: 3}
duration: 90s
faults:
  - {kind: kill, target: leader, at: 6s, every: 7s, jitter: 2s, for: 3s}
  - {kind: power, target: here, on: vote-write, at: 6s, for: 1s}
  - {kind: power, target: here, on: vote-written, at: 10s, times: 2, for: 500ms}
  - {kind: power, target: here, on: vote-renamed, at: 20s, times: 3, for: 500ms}
  - {kind: power, target: here, on: vote-persisted, at: 35s, times: 3, for: 500ms}
  - {kind: kill, target: here, on: term-persisted, at: 50s, times: 3, for: 500ms}
  - {kind: kill, target: peer, on: vote-received, at: 60s, times: 3, for: 500ms}
  - {kind: disk-stall, target: here, on: vote-written, at: 70s, times: 2, for: 2s}
seeds: 3
