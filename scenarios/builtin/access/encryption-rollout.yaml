about: >
  Gossip encryption and TLS are turned on in three rolling restarts under packet loss, and agents lose
  power while they write keyring files. Writes may pause for at most 20 seconds, and afterwards all agents
  must see each other as alive.
topics: [access, upgrades]
topology: {servers: 3, agents: 2, clients: 3}
agent: {encryption: rollout}
disk: {sync: 2ms}
workload: {via: agents, rate: 10}
duration: 45s
faults:
  - {kind: loss, rate: 0.05, at: 3s}
  - {kind: power, target: here, on: file-write-after, file: "*.unconfirmed.tmp", nth: 9, for: 500ms}
  - {kind: power, target: here, on: file-sync-before, file: "*.keyring.tmp", for: 500ms}
checks: {outage: 20s}
