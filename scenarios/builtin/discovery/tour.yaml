about: >
  A short tour of a calm cluster: each feature must work at each agent, before and after a second term and a reboot.
topics: [discovery]
topology: {servers: 3, agents: 1, clients: 1}
workload: {rate: 2}
duration: 10s
recovery: {brief: true, tour: true, chores: [second-term, reboot]}
