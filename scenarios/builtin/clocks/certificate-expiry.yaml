about: >
  Some certificates expire within seconds, and skewed clocks make them expired or not yet valid for peers.
  Servers must reject a certificate outside its validity period, and the cluster must recover once the
  agents reload valid ones.
topics: [clocks, access]
topology: {servers: 3, agents: 2, clients: 3}
agent: {encryption: expiring}
clocks: {skew: 20s}
workload: {via: agents, rate: 10}
duration: 50s
faults:
  - {kind: reset, target: all, at: 10s, every: 9s, jitter: 3s}
  - {kind: clock-jump, target: random, by: 3m, at: 20s, every: 20s, jitter: 5s}
  - {kind: clock-jump, target: leader, by: -7m, at: 30s, jitter: 5s}
  - {kind: kill, target: agent, at: 25s, every: 25s, for: 2s, jitter: 5s}
