about: >
  An audit changes the services and checks of a client agent at random, restarts it, and compares
  agent and catalog with a model. A second audit fires events with filters.
topics: [discovery]
topology: {servers: 1, agents: 2, clients: 1}
workload: {rate: 1, keys: 1, audits: [registrations, event-filters]}
duration: 140s
