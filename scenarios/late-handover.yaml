about: >
  A leader's links become slow as it hands over, so its request arrives after the others have elected a successor. If
  that request began an election, the successor would be cut off at that moment, and serve old values under its lease.
topics: [raft]
topology: {servers: 5, clients: 10}
network: {latency: 10ms}
agent: {lease_reads: true}
workload: {rate: 30, keys: 1, reads: default, stick: true, timeout: 400ms, mix: {get: 80, put: 20}}
recovery: {brief: true}
duration: 18s
faults:
  - {kind: transfer-leader, target: follower, with: leader, at: 7s, optional: true}
  # The follower's response that it is ready is then on its way.
  - {kind: slow-link, target: leader, by: 5s, at: 7045ms, for: 1s}
  - {kind: partition, shape: isolate, target: leader, on: candidate, at: 9400ms, for: 1s, optional: true}
