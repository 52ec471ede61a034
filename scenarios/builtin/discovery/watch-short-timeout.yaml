about: >
  Clients abandon a request after 20 ms, while a server extends the wait of a blocking query by up to a sixteenth.
  The watchers must allow for that extension, so that their queries succeed although nothing changes.
topics: [discovery]
topology: {servers: 1, agents: 1, clients: 1}
workload: {rate: 2, timeout: 20ms, watchers: 2, prefix_watchers: 2, health_watchers: 2}
duration: 10s
