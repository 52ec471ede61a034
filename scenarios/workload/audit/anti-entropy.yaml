steps:
  - &register
    http: PUT /v1/agent/service/register
    at: a1
    body: '{"Name": "expiring", "Check": {"TTL": "5s", "Status": "passing", "DeregisterCriticalServiceAfter": "1s"}}' # counts as 1m
  - {<<: *register, body: '{"Name": "recovering", "Check": {"TTL": "5s", "Status": "passing", "DeregisterCriticalServiceAfter": "1m"}}'}
  - {<<: *register, body: '{"Name": "patient", "Check": {"TTL": "5s", "DeregisterCriticalServiceAfter": "1h"}}'}
  - {<<: *register, body: '{"Name": "unlimited", "Check": {"TTL": "5s", "Status": "passing"}}'}
  - {<<: *register, body: '{"Name": "alias", "Check": {"AliasService": "unlimited"}}'}
  - {<<: *register, body: '{"Name": "changed", "Tags": ["own"], "Check": {"TTL": "9000h", "Status": "passing"}}'}
  - {<<: *register, body: '{"Name": "removed", "Check": {"TTL": "9000h", "Status": "passing"}}'}
  - {<<: *register, body: '{"Name": "overridden", "Tags": ["own"], "EnableTagOverride": true}'}
  - {<<: *register, body: '{"Name": "unheard", "Check": {"TTL": "1h", "DeregisterCriticalServiceAfter": "1m"}}'} # critical without a result
  - &returning {<<: *register, body: '{"Name": "returning", "Check": {"TTL": "1s", "DeregisterCriticalServiceAfter": "1m"}}'}
  - &renewed {<<: *register, body: '{"Name": "renewed", "Check": {"TTL": "5s", "Status": "passing"}}'}
  - {wait: 2s}
  - *renewed # restarts its TTL
  - {wait: 2500ms}
  - {http: GET /v1/health/checks/unlimited, want: &passing '[{"Status": "passing"}]'}
  - {http: GET /v1/health/checks/alias, want: *passing}
  - {wait: 1500ms}
  - {http: GET /v1/health/checks/unlimited, want: &critical '[{"Status": "critical"}]'}
  - {http: GET /v1/health/checks/alias, want: *critical}
  - {http: GET /v1/health/checks/renewed, want: *passing}

  # Change the node behind the agent's back.
  - {http: GET /v1/catalog/node/a1, save: a1}
  - http: PUT /v1/catalog/register
    body: >-
      {"ID": "{{a1.Node.ID}}", "Node": "a1", "Address": "{{a1.Node.Address}}", "TaggedAddresses": {{a1.Node.TaggedAddresses}},
      "NodeMeta": {"stray": "yes"}, "Service": {"Service": "stray"}, "Checks": [{"Name": "stray", "Status": "passing"},
      {"CheckID": "service:changed", "Name": "Service 'changed' check", "ServiceID": "changed", "Type": "ttl", "Status": "critical"}]}
  - {http: PUT /v1/catalog/register, body: '{"Node": "a1", "SkipNodeUpdate": true, "Service": {"Service": "changed", "Tags": ["other"]}}'}
  - http: PUT /v1/catalog/register
    body: '{"Node": "a1", "SkipNodeUpdate": true, "Service": {"Service": "overridden", "Tags": ["other"], "EnableTagOverride": true}}'
  - {http: PUT /v1/catalog/deregister, body: '{"Node": "a1", "ServiceID": "removed"}'}

  - {wait: 45s}
  - {http: 'PUT /v1/agent/check/pass/service:recovering', at: a1} # restarts its timer
  - *returning # so does this
  - {wait: 13s}
  - {http: GET /v1/catalog/service/expiring, want: '[{}]'}
  - {wait: 12s} # 70 s after the changes, a full sync has reverted them
  - http: GET /v1/catalog/node/a1
    want: '{"Node": {"Meta": {"stray": null}}, "Services": {"stray": null, "changed": {"Tags": ["own"]}, "overridden": {"Tags": ["other"]}}}'
  - {http: GET /v1/health/checks/changed, want: *passing}
  - {http: GET /v1/health/checks/removed, want: *passing}
  - {http: 'GET /v1/health/node/a1?filter=CheckID==stray', want: '[]'}
  - {http: GET /v1/agent/service/overridden, at: a1, want: '{"Tags": ["other"]}'}
  - {wait: 20s} # the agent looks for critical services every 30 s
  - http: GET /v1/catalog/node/a1
    want: '{"Services": {"expiring": null, "recovering": {}, "patient": {}, "unlimited": {}, "unheard": {}, "returning": {}}}'
  - {http: PUT /v1/agent/service/deregister/returning, at: a1}
  - {http: PUT /v1/agent/service/deregister/unheard, at: a1}
  - {http: PUT /v1/agent/service/deregister/renewed, at: a1}
  - {http: PUT /v1/agent/service/deregister/recovering, at: a1}
  - {http: PUT /v1/agent/service/deregister/patient, at: a1}
  - {http: PUT /v1/agent/service/deregister/unlimited, at: a1}
