steps:
  - &create {http: PUT /v1/session/create, at: s1, body: '{"TTL": "10s"}', save: idle}
  - {<<: *create, save: lower}
  - {<<: *create, save: upper}
  - {wait: 10s}
  - {http: 'PUT /v1/session/renew/{{lower.ID}}', at: s2}
  - {http: 'PUT /v1/session/renew/{{upper.ID|upper}}', at: s3}
  - {wait: 9500ms}
  - {http: 'GET /v1/session/info/{{idle.ID}}', want: '[{}]'}
  - {wait: 3s}
  - {http: 'PUT /v1/session/renew/{{idle.ID}}', status: 404}
  - {wait: 7s}
  - {http: 'GET /v1/session/info/{{lower.ID}}', want: '[{}]'}
  - {http: 'GET /v1/session/info/{{upper.ID}}', want: '[{}]'}
  - {wait: 3s}
  - {http: 'GET /v1/session/info/{{lower.ID}}', want: '[]'}
  - {http: 'GET /v1/session/info/{{upper.ID}}', want: '[]'}

  # A new leader restarts the timer.
  - *create
  - {wait: 10s}
  - {do: transfer}
  - {wait: 18s}
  - {http: 'GET /v1/session/info/{{idle.ID}}', want: '[{}]'}
  - {http: 'GET /v1/session/info/{{idle.ID}}', want: '[]', within: 5s}
