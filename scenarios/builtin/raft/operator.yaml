about: >
  An operator's commands go to a dead server, are interrupted and are repeated. A crash is aimed into a leave, and in
  the end the operator restores a snapshot.
topics: [raft, upgrades]
topology: {servers: 3, agents: 1, clients: 2}
workload: {rate: 4, sentinels: true}
duration: 45s
recovery: {brief: true}
allow: {unchecked: true} # the operator may lose writes
faults:
  - {kind: kill, target: s3, at: 6s, for: 16s}
  - {kind: transfer-leader, target: s3, with: a1, at: 7s, retries: 3, optional: true} # it must fail
  - {kind: maint, target: a1, at: 8s, for: 4s}
  - {kind: reload, target: s1, at: 10s}
  - {kind: remove-peer, target: follower, at: 24s, interrupt: 1ms, retries: 1, optional: true} # the retry may find it gone
  - {kind: leave, target: leader, at: 32s, for: 3s, optional: true} # the crash interrupts it
  - {kind: kill, target: here, on: action-begins, line: leave, after: 500ms, for: 1s}
  - {kind: snapshot-save, target: a1, at: 28s, retries: 3}
  - {kind: snapshot-restore, target: a1, at: 42s, retries: 3}
