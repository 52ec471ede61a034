about: >
  While clients write, an operator transfers the leadership to a server that is down. The leader must not hold the writes back
  while it waits for that server.
topics: [raft]
topology: {servers: 3, clients: 3}
agent: {raft_multiplier: 5} # the agent's default, with which a futile transfer would pause writes for 5 s
workload: {rate: 10}
duration: 50s
recovery: {brief: true}
strict: true
faults:
  - {kind: restart, target: s3, at: 30s, for: 20s} # if s3 leads, it hands over
  - {kind: transfer-leader, target: s3, with: s1, at: 33s, retries: 1, optional: true} # it must fail
  # An optional action may be left out. This harmless fault may not, so the run fails unless the action begins.
  - {kind: clock-jump, target: s2, by: 1s, on: action-begins, line: transfer-leader}
limits: {write_outage: 2s}
seeds: 2
