# Input of "promtool test rules": a datacenter is healthy for 10 minutes, then loses a server, and after
# 30 minutes its leader.
rule_files: [../linux/usr/share/tribune/monitoring/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'consul_server_isLeader{job="dc1", instance="s1"}', values: 1x30 0x20}
      - {series: 'consul_autopilot_healthy{job="dc1", instance="s1"}', values: 1x10 0x40}
      - {series: 'consul_autopilot_failure_tolerance{job="dc1", instance="s1"}', values: 1x10 0x40}
      - {series: 'consul_raft_peers{job="dc1", instance="s1"}', values: 3x50}
      - {series: 'consul_snapshot_interval_seconds{job="dc1", instance="s1"}', values: 60x50}
      - {series: 'consul_snapshot_age_seconds{job="dc1", instance="s1"}', values: 30x30 90+60x20}
      - {series: 'consul_server_isLeader{job="dc1", instance="s2"}', values: 0x50}
      - {series: 'consul_autopilot_healthy{job="dc1", instance="s2"}', values: 0x50}
      - {series: 'consul_version{job="dc1", instance="s3", version="1"}', values: 1x10}
      - {series: 'up{job="dc1", instance="s3"}', values: 1x10 0x40}
      - {series: 'up{job="other", instance="db"}', values: 0x50}
    promql_expr_test:
      - eval_time: 10m
        expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 25m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="TribuneAgentDown"}', value: 1}
          - {labels: '{alertname="TribuneServerFailed"}', value: 1}
          - {labels: '{alertname="TribuneNoFailureTolerance"}', value: 1}
      - eval_time: 45m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="TribuneAgentDown"}', value: 1}
          - {labels: '{alertname="TribuneNoLeader"}', value: 1}
          - {labels: '{alertname="TribuneSnapshotOverdue"}', value: 1}

  # From minute 10 to 30, a firewall closes the server port of s3, which only the leader notices, and the client agent a1 knows
  # no server. a2 has a single failure. In "west" the replication of ACLs fails under two leaders, and in "east" only briefly.
  - interval: 1m
    input_series:
      - {series: 'consul_server_isLeader{job="dc1", instance="s1"}', values: 1x40}
      - {series: 'consul_autopilot_healthy{job="dc1", instance="s1"}', values: 1x9 0x19 1x10}
      - {series: 'consul_autopilot_failure_tolerance{job="dc1", instance="s1"}', values: 1x9 0x19 1x10}
      - {series: 'consul_raft_peers{job="dc1", instance="s1"}', values: 3x40}
      - {series: 'consul_server_isLeader{job="dc1", instance="s2"}', values: 0x40}
      - {series: 'consul_autopilot_healthy{job="dc1", instance="s2"}', values: 1x40}
      - {series: 'consul_autopilot_failure_tolerance{job="dc1", instance="s2"}', values: 1x40}
      - {series: 'consul_raft_peers{job="dc1", instance="s2"}', values: 3x40}
      - {series: 'consul_client_rpc{job="dc1", instance="a1"}', values: 0+6x40}
      - {series: 'consul_client_rpc_failed{job="dc1", instance="a1"}', values: 0x9 6+6x19 120x10}
      - {series: 'consul_client_rpc{job="dc1", instance="a2"}', values: 0+6x40}
      - {series: 'consul_client_rpc_failed{job="dc1", instance="a2"}', values: 0x9 1x30}
      - {series: 'consul_leader_replication_acl_policies_status{job="west", instance="s1"}', values: 1x9 0x7 1x22}
      - {series: 'consul_leader_replication_acl_policies_status{job="west", instance="s2"}', values: 1x17 0x11 1x10}
      - {series: 'consul_leader_replication_acl_policies_status{job="east", instance="s1"}', values: 1x19 0x7 1x12}
    promql_expr_test:
      - eval_time: 9m
        expr: &firingWhere count by (alertname, job, instance) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 25m
        expr: *firingWhere
        exp_samples:
          - {labels: '{alertname="TribuneServerFailed", job="dc1", instance="s1"}', value: 1}
          - {labels: '{alertname="TribuneNoFailureTolerance", job="dc1", instance="s1"}', value: 1}
          - {labels: '{alertname="TribuneClientRequestsFailing", job="dc1", instance="a1"}', value: 1}
          - {labels: '{alertname="TribuneACLReplicationStopped", job="west"}', value: 1}
      - eval_time: 39m
        expr: *firingWhere
        exp_samples: []

  # The comparison of the servers' data. In "differs" and "skips", s2 takes over as the leader after 20 minutes, and
  # needs a minute for its first round. "restarts" skips a server in two rounds. All is repaired after 50 minutes.
  - interval: 1m
    input_series:
      - {series: 'consul_raft_verify_differing{job="differs", instance="s1"}', values: 0x9 1x9 0x40}
      - {series: 'consul_raft_verify_differing{job="differs", instance="s2"}', values: 0x21 1x27 0x10}
      - {series: 'consul_raft_verify_skipped{job="skips", instance="s1"}', values: 0x9 1x9 0x40}
      - {series: 'consul_raft_verify_skipped{job="skips", instance="s2"}', values: 0x21 1x27 0x10}
      - {series: 'consul_raft_verify_skipped{job="restarts", instance="s1"}', values: 0x9 1x19 0x30}
    promql_expr_test:
      - eval_time: 9m
        expr: &firingByJob count by (alertname, job) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 21m
        expr: *firingByJob
        exp_samples:
          - {labels: '{alertname="TribuneServerDataDiffer", job="differs"}', value: 1}
      - eval_time: 41m
        expr: *firingByJob
        exp_samples:
          - {labels: '{alertname="TribuneServerDataDiffer", job="differs"}', value: 1}
          - {labels: '{alertname="TribuneServerNotCompared", job="skips"}', value: 1}
      - eval_time: 58m
        expr: *firingByJob
        exp_samples: []

  # Seconds until certificates expire: a year, ten days, an hour ago, no TLS, and auto_encrypt that works or fails.
  - interval: 1m
    input_series:
      - {series: 'consul_agent_tls_cert_expiry{instance="new"}', values: 31536000-60x20}
      - {series: 'consul_agent_tls_cert_expiry{instance="old"}', values: 864000-60x20}
      - {series: 'consul_agent_tls_cert_expiry{instance="expired"}', values: -3600-60x20}
      - {series: 'consul_agent_tls_cert_expiry{instance="plain"}', values: 0x20}
      - {series: 'consul_agent_tls_cert_expiry{instance="auto"}', values: 259200 64800-60x19}
      - {series: 'consul_agent_tls_cert_expiry{instance="stuck"}', values: 36000-60x20}
    promql_expr_test:
      - eval_time: 15m
        expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="TribuneCertificateExpiresSoon", instance="old"}', value: 1}
          - {labels: '{alertname="TribuneCertificateExpiring", instance="expired"}', value: 1}
          - {labels: '{alertname="TribuneCertificateExpiring", instance="stuck"}', value: 1}

  # From minute 10 to 30, the leader is slow for s2, at every other scrape. For s3 it hangs once, until it is deposed.
  - interval: 1m
    input_series:
      - {series: 'consul_raft_leader_delay{job="dc1", instance="s2"}', values: 2x9 1200 2 1200 2 1200 2 1200 2 1200 2 1200x9 2x10}
      - {series: 'consul_raft_leader_delay{job="dc1", instance="s3"}', values: 2x12 5000 2x26}
    promql_expr_test:
      - eval_time: 19m
        expr: *firingWhere
        exp_samples:
          - {labels: '{alertname="TribuneSlowLeader", job="dc1", instance="s2"}', value: 1}
      - eval_time: 35m
        expr: *firingWhere
        exp_samples: []
