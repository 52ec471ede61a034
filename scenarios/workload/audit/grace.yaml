steps:
  - {http: PUT /v1/snapshot, at: s1, header: 'X-Tribune-Restore-Grace: 25s', body: '{{consul}}'}
  # The session of this key has a TTL of 10s. The leader may notice the period's start and its end 5 s late each.
  - {wait: 34s}
  - {http: GET /v1/kv/imported/ttl}
  - {wait: 24s}
  - {http: GET /v1/kv/imported/ttl, status: 404}
  # The node of this one fails a minute after the leader's periodic check has found that it is no member.
  - {wait: 26s}
  - {http: GET /v1/kv/imported/node}
  - {http: GET /v1/kv/imported/node, status: 404, within: 81s}
  - {http: GET /v1/kv/imported/plain}
