about: >
  Random steps of all kinds, one at a time. After each, the cluster must be in the one state that the models predict.
topics: [discovery, access]
topology: {servers: 1, agents: 1}
stepwise: {generate: 800, acls: true}
