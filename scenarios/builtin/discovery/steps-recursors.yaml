about: >
  The instances of a service have host names, and the agent's recursor is slow, fails, refuses, is silent or is down.
  A slow one must be heard, a second one must take over, and no other record may be lost.
topics: [discovery]
topology: {servers: 1, agents: 1}
stepwise: {models: true}
steps:
  - {do: reload, at: a1, file: dns.json, body: '{"recursors": ["127.0.0.1:5301"]}'}
  - &register
    http: PUT /v1/catalog/register
    body: '{"Node": "ext-dns-a", "Address": "192.0.2.9", "Service": {"ID": "i1", "Service": "zdb", "Port": 1, "Weights": {"Passing": 1}}}'
  - <<: *register
    body: '{"Node": "ext-dns-b", "Address": "db.example.com.", "Service": {"ID": "i2", "Service": "zdb", "Port": 2, "Weights": {"Passing": 1}}}'
  - <<: *register
    body: '{"Node": "ext-dns-c", "Address": "gone.example.com.", "Service": {"ID": "i3", "Service": "zdb", "Port": 3, "Weights": {"Passing": 1}}}'
  - {dns: zdb.service.consul SRV +bufsize=4096 +recursor=slow, at: a1}
  - {dns: zdb.service.consul SRV +tcp +recursor=slow, at: a1}
  - {dns: db.example.com +recursor=slow, at: a1}
  - {dns: zdb.service.consul SRV +bufsize=4096 +recursor=servfail, at: a1}
  - {dns: zdb.service.consul SRV +bufsize=4096 +recursor=refused, at: a1}
  - {dns: zdb.service.consul SRV +tcp +recursor=down, at: a1}
  - {dns: zdb.service.consul SRV +bufsize=4096 +recursor=silent, at: a1}
  - {do: restart, at: a1}
  - {dns: db.example.com +recursor=silent, at: a1}
  - {dns: zdb.service.consul SRV +bufsize=4096, at: a1}
  - {do: reload, at: a1, file: dns.json, body: '{"recursors": ["127.0.0.1:5301", "127.0.0.1:5303"]}'}
  - {dns: zdb.service.consul SRV +bufsize=4096 +recursor=silent, at: a1}
  - {dns: zdb.service.consul SRV +tcp +recursor=silent, at: a1}
  - {dns: db.example.com +recursor=down, at: a1}
