about: >
  Two services ask an agent for their first certificates at the same time. Each must get the one that the agent keeps.
topics: [access]
topology: {servers: 1, agents: 1}
stepwise: {models: true}
steps:
  - do: reload
    at: a1
    file: watches.json
    body: >
      {"watches": [{"type": "connect_leaf", "service": "web", "handler": "handler w1"},
      {"type": "connect_leaf", "service": "db", "handler": "handler w2"}]}
  - {do: restart, at: a1}
