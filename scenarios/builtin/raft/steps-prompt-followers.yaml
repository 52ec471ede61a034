about: >
  A follower must apply a write soon after its commit, although no further entries bring the news. Left alone, raft
  would send it after 50 to 100 ms.
topics: [raft]
topology: {servers: 3}
steps:
  - {http: PUT /v1/kv/a, body: one}
  - {wait: 40ms}
  - {http: 'GET /v1/kv/a?stale&raw', at: follower, want: one}
  - {http: PUT /v1/kv/a, body: two}
  - {wait: 40ms}
  - {http: 'GET /v1/kv/a?stale&raw', at: follower, want: two}
