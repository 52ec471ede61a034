about: >
  An operator rotates gossip keys and certificates, and reloads agents with damaged files. Agents lose
  power after they write, sync or rename a keyring file. The newest key that all agents have listed must stay
  on all of them, a reload with a damaged file must change nothing, and afterwards all agents must see each
  other as alive.
topics: [access]
topology: {servers: 3, agents: 2, clients: 2}
agent: {encryption: rotating}
disk: {sync: 3ms}
workload: {via: agents, rate: 5}
duration: 60s
faults:
  - {kind: loss, rate: 0.05, duplicate: 0.1, reorder: 0.1, by: 300ms, at: 5s}
  - {kind: power, target: here, on: file-write-after, file: "*.keyring*", at: 8s, times: 2, for: 1s}
  - {kind: power, target: here, on: file-sync-after, file: "*.keyring*", at: 16s, times: 2, for: 1s}
  - {kind: power, target: here, on: file-rename-after, file: "*.keyring*", at: 24s, times: 2, for: 1s}
  - {kind: power, target: all, at: 34s, jitter: 5s, for: 1s}
  - {kind: partition, shape: isolate, target: random, at: 44s, jitter: 4s, for: 10s}
