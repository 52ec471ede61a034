steps:
  # The leader raises this timeout to a minute.
  - http: PUT /v1/catalog/register
    body: >-
      {"Node": "extaudited", "Address": "192.0.2.1", "Service": {"Service": "brief"},
      "Check": {"Name": "brief", "ServiceID": "brief", "Status": "critical", "Definition": {"DeregisterCriticalServiceAfter": "1s"}}}
  - http: PUT /v1/catalog/register
    body: >-
      {"Node": "extaudited", "Address": "192.0.2.1", "Service": {"Service": "expiring"},
      "Check": {"Name": "expiring", "ServiceID": "expiring", "Status": "critical", "Definition": {"DeregisterCriticalServiceAfter": "80s"}}}
  - http: PUT /v1/catalog/register
    body: >-
      {"Node": "extaudited", "Address": "192.0.2.1", "Service": {"Service": "recovering"},
      "Check": {"Name": "recovering", "ServiceID": "recovering", "Status": "critical", "Definition": {"DeregisterCriticalServiceAfter": "1m"}}}
  - http: PUT /v1/catalog/register
    body: >-
      {"Node": "extaudited", "Address": "192.0.2.1", "Service": {"Service": "unlimited"},
      "Check": {"Name": "unlimited", "ServiceID": "unlimited", "Status": "critical"}}
  - http: PUT /v1/catalog/register
    body: >-
      {"Node": "extaudited", "Address": "192.0.2.1", "Service": {"Service": "warning"},
      "Check": {"Name": "warning", "ServiceID": "warning", "Status": "warning", "Definition": {"DeregisterCriticalServiceAfter": "1m"}}}
  - {wait: 50s}
  # New output does not restart the timer, but another status does.
  - http: PUT /v1/catalog/register
    body: >-
      {"Node": "extaudited", "Address": "192.0.2.1", "Service": {"Service": "expiring"},
      "Check": {"Name": "expiring", "ServiceID": "expiring", "Status": "critical", "Output": "new", "Definition": {"DeregisterCriticalServiceAfter": "80s"}}}
  - http: PUT /v1/catalog/register
    body: >-
      {"Node": "extaudited", "Address": "192.0.2.1", "Service": {"Service": "recovering"},
      "Check": {"Name": "recovering", "ServiceID": "recovering", "Status": "passing", "Definition": {"DeregisterCriticalServiceAfter": "1m"}}}
  - http: PUT /v1/catalog/register
    body: >-
      {"Node": "extaudited", "Address": "192.0.2.1", "Service": {"Service": "recovering"},
      "Check": {"Name": "recovering", "ServiceID": "recovering", "Status": "critical", "Definition": {"DeregisterCriticalServiceAfter": "1m"}}}
  - {do: transfer}
  - {wait: 8s}
  - {http: GET /v1/catalog/node/extaudited, want: '{"Services": {"brief": {}}}'}
  - {wait: 20s}
  - {http: GET /v1/catalog/node/extaudited, want: '{"Services": {"expiring": {}}}'}
  - {wait: 10s} # a change of leaders may delay a removal by an eighth, and the leader looks every 5 s
  - {http: GET /v1/catalog/node/extaudited, want: '{"Services": {"brief": null, "recovering": {}}}'}
  - {http: GET /v1/catalog/node/extaudited, want: '{"Services": {"expiring": null, "unlimited": {}, "warning": {}}}', within: 22s}
