about: >
  The leader is repeatedly paused and then isolated, while its clock runs at a tenth of true time. When it
  resumes, another server may lead, but old responses from its followers can still be in its buffers. It must
  not take them as confirmation of its leadership when it serves reads.
topics: [clocks, raft]
topology: {servers: 5, clients: 60}
network: {model: lan, latency: 50ms}
workload: {rate: 24, keys: 1, mix: {get: 70, put: 30}, timeout: 4s}
schedule: {kind: pct, depth: 1}
duration: 150s
faults:
  - {kind: pause, target: leader, at: 5s, every: 6s, for: 3s, jitter: 500ms}
  - {kind: clock-drift, target: here, rate: 0.1, on: process-paused, of: servers, for: 3s, times: 30}
  - {kind: partition, shape: isolate, target: here, on: process-paused, of: servers, after: 400ms, for: 3s, times: 30}
# With 60 clients on one key, the search for a linearization reaches its limit, so the test relies on the checks
# `sequential` and `staleness`.
checks: {linearizable: either}
