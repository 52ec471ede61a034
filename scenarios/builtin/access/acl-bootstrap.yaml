about: >
  Several clients request the ACL bootstrap at once, and the first leaders lose power soon after
  their election. Exactly one management token must result.
topics: [access]
topology: {servers: 3, clients: 1}
agent: {acl_bootstrap: true}
disk: {sync: 100ms}
workload: {rate: 10, tenants: 5}
duration: 25s
faults:
  - {kind: power, target: here, on: elected, times: 2, after: 600ms, for: 2s}
