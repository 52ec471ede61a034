about: >
  When its last server is upgraded, a cluster gains an identity without anyone's help, and every agent announces it.
  From then on a neutral step changes no member's tags.
topics: [upgrades]
upgrade: {from: 1eac0f39}
topology: {servers: 3, agents: 1}
stepwise: {models: true}
steps:
  - {do: upgrade, at: a1}
  - {do: upgrade, at: s1}
  - {do: upgrade, at: s2}
  - {do: upgrade, at: s3}
  - {do: compact}
seeds: 1
