# The site of `make conditions` (docs/internals/testing.md). Its servers have a zone of their own. So an application runs on every
# machine, and those at servers are measured apart from those at client agents.
#
# All that an application uses changes during a failure, or no measure would show that it has stopped working: the only key is
# the watched one, sessions need renewals, and the Makefile lets a service fail and recover.
topology:
  servers: 3
  agents: 2
  clients: 1
  zones: [{name: servers-only, servers: 3, agents: 0}, {name: agents-only, servers: 0, agents: 2}]
config: {all: {retry_interval: 2s}} # so that the cluster forms soon
disk: {sync: 1ms}
applications: {session_ttl: 10s, lock_delay: 1s, check_interval: 2s}
workload: {rate: 2, keys: 1, reads: default, timeout: 10s, watchers: 1}
checks: {progress: holds}
