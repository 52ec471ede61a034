about: >
  A client changes the servers' entries in the catalog. The leader repairs them, and does not rewrite
  intact ones. Then sessions expire, with and without renewals, and across a change of leaders.
topics: [discovery]
topology: {servers: 3, clients: 1}
workload: {rate: 0.5, keys: 1, audits: [members, sessions]}
duration: 225s
