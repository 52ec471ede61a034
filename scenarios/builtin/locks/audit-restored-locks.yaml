about: >
  A snapshot in which a key has a short lock-delay is restored while that key has a long one. Nobody may
  lock the key until the long delay has ended.
topics: [locks]
topology: {servers: 3, clients: 1}
workload: {rate: 0.5, keys: 1, audits: [restored-locks]}
duration: 55s
