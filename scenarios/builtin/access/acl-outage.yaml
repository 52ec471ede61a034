about: >
  A client agent is cut off, and later all servers are down for many token TTLs. With the down policy
  "deny", cached permissions must expire with their TTL, and valid tokens must work again after the
  outage.
topics: [access]
topology: {servers: 3, agents: 2, clients: 1}
agent: {acl_down_policy: deny}
workload: {rate: 2, tenants: 2, timeout: 12s}
duration: 90s
recovery: {write: 15s}
faults:
  - {kind: partition, shape: isolate, target: a1, at: 12s, for: 10s, jitter: 2s}
  - {kind: kill, target: all, at: 30s, for: 30s, jitter: 2s}
