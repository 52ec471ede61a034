about: >
  The handler of a watch runs again after a reboot, since what it has written may be gone, but not after a restart. No event repeats.
topics: [discovery]
topology: {servers: 1, agents: 1}
stepwise: {models: true}
steps:
  - do: reload
    at: a1
    file: watches.json
    body: '{"watches": [{"type": "services", "args": ["handler", "w1"]}, {"type": "event", "name": "deploy", "args": ["handler", "w2"]}]}'
  - {do: restart, at: a1}
  - {do: power, at: a1}
  - {do: kill, at: a1}
  - {do: power, at: a1}
