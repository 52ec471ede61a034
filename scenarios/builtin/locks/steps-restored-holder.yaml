about: >
  A restore takes two locks from a session with a long lock-delay, and gives them back to sessions with a short one and with
  none. These sessions end. The holder from before the restore may still work, so its lock-delay must go on.
topics: [locks]
topology: {servers: 1}
steps:
  - {http: PUT /v1/session/create, body: '{"LockDelay": "0s"}', save: none}
  - {http: PUT /v1/session/create, body: '{"LockDelay": "1ms"}', save: short}
  - {http: PUT /v1/session/create, body: '{"LockDelay": "30s"}', save: long}
  - {http: PUT /v1/session/create, body: '{}', save: next}
  - {http: 'PUT /v1/kv/a?acquire={{none.ID}}', want: 'true'}
  - {http: 'PUT /v1/kv/b?acquire={{short.ID}}', want: 'true'}
  - {http: GET /v1/snapshot, save: snapshot}
  - {http: 'PUT /v1/kv/a?release={{none.ID}}', want: 'true'}
  - {http: 'PUT /v1/kv/b?release={{short.ID}}', want: 'true'}
  - {http: 'PUT /v1/kv/a?acquire={{long.ID}}', want: 'true'}
  - {http: 'PUT /v1/kv/b?acquire={{long.ID}}', want: 'true'}
  - {http: PUT /v1/snapshot, body: '{{snapshot}}'}
  - {http: 'PUT /v1/session/destroy/{{none.ID}}'}
  - {http: 'PUT /v1/session/destroy/{{short.ID}}'}
  - {wait: 20s}
  - {http: 'PUT /v1/kv/a?acquire={{next.ID}}', want: 'false'}
  - {http: 'PUT /v1/kv/b?acquire={{next.ID}}', want: 'false'}
  - {wait: 11s}
  - {http: 'PUT /v1/kv/a?acquire={{next.ID}}', want: 'true'}
  - {http: 'PUT /v1/kv/b?acquire={{next.ID}}', want: 'true'}
seeds: 1
