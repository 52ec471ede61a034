about: >
  A leader's packets are lost from the moment at which it hands over, so TCP delivers its request after the others have
  elected a successor. If that request began an election, the successor would be cut off just then, and serve old values
  under its lease.
topics: [raft]
topology: {servers: 5, clients: 15}
agent: {lease_reads: true}
workload: {rate: 120, keys: 1, reads: default, stick: true, timeout: 150ms, mix: {get: 75, put: 25}}
recovery: {brief: true}
duration: 10s
faults:
  - {kind: transfer-leader, target: follower, with: leader, at: 5s, optional: true}
  # The leader has then asked the follower whether it is ready, and has no response yet.
  - {kind: partition, shape: one-way, cuts: out, target: here, on: peer-connected, of: leader, at: 5s, after: 50us, for: 2500ms}
  - {kind: partition, shape: isolate, target: leader, on: vote-write, at: 7500ms, for: 1s, optional: true}
