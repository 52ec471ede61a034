about: >
  A client agent gets random services, checks of all types and watches, through its API and its files. The checked
  services and the handlers must see exactly the calls that the definitions describe.
topics: [discovery]
topology: {servers: 1, agents: 1}
stepwise: {generate: 400, kinds: [registrations, outside, files, watchers, ways, time, clocks, restarts]}
