about: >
  s3 last voted for s1, and loses power between the term and the candidate of its next vote. s1 then asks for that vote with
  a log that lacks acknowledged writes, and must not get it (hashicorp/raft#661).
topics: [raft]
topology: {servers: 3, clients: 3}
workload: {rate: 5}
config: {}
duration: 80s
recovery: {brief: true, leader: 40s, write: 40s}
faults:
  - {kind: kill, target: s1, at: 15s, for: 20s} # so that s1 follows, and then leads whichever server did first
  - {kind: transfer-leader, target: s1, with: s1, at: 41s, retries: 3}
  - {kind: kill, target: s3, at: 46s, for: 3s}
  - {kind: transfer-leader, target: s2, with: s1, at: 47s}
  - {kind: disk-stall, target: s1, on: term-write, of: s1, at: 54s, for: 14s}
  - {kind: transfer-leader, target: s1, with: s2, at: 55s, optional: true}
  - {kind: power, target: s3, on: vote-write, of: s3, at: 65s, for: 1s}
  - {kind: transfer-leader, target: s3, with: s2, at: 66s, optional: true}
seeds: 2
