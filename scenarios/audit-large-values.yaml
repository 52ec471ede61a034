about: >
  Large values meet slow peers. A follower must catch up although raft's batch of entries takes longer than its timeout,
  and a client that stops reading must not hold its response in memory. Only the download of a snapshot may pause.
topics: [raft]
topology: {servers: 3, clients: 1}
workload: {rate: 1, keys: 1, audits: [large-values]}
duration: 130s
seeds: 1
