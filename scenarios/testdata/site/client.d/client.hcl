auto_encrypt { tls = true }
dns_config { service_ttl { "*" = "5s" } }
watches = [{ type = "nodes", args = ["/private/handler"] }]

service {
  name  = "web"
  port  = 8080
  tags  = ["password=private"]
  token = "private token"
  check { http = "https://me:private@private.example/", interval = "10s" }
}

check { name = "disk", args = ["/private/check-disk"], interval = "1h" }
check { name = "beat", service_id = "web", ttl = "30s" }
