datacenter = "private"
domain     = "private.example"
data_dir   = "/var/private"
bind_addr  = "{{ GetInterfaceIP \"private0\" }}"
standalone = true
retry_join = ["exec=/private/find-servers"]
encrypt    = "private key"
log_level  = "error"

ports { http = -1, https = 443 }
connect { enabled = true }
telemetry { statsd_address = "private.example:8125" }

tls {
  defaults { ca_file = "/private/ca.pem", verify_outgoing = true }
  internal_rpc { verify_server_hostname = true }
}

acl {
  enabled        = true
  default_policy = "deny"
  token_ttl      = "1m"
  tokens { agent = "private token" }
}
