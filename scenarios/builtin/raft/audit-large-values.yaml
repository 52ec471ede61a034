about: >
  A follower must catch up on large values over a slow link, and a client that stops reading must not hold its response
  in memory. Raft's batch of entries takes longer than its timeout. Only the download of a snapshot may pause.
topics: [raft]
topology: {servers: 3, clients: 1}
workload: {rate: 1, keys: 1, audits: [large-values]}
duration: 130s
seeds: 1
