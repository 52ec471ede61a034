# Configuration of the Tribune agent. The agent reads all .hcl and .json files in this
# directory, in the order of their names. After a change:
#
#   tribune validate /etc/tribune.d && systemctl restart tribune
#
# As it stands this file starts one server, which is a cluster of its own.

data_dir = "/var/lib/tribune"

# The address for cluster communication. An agent on a machine with several private
# addresses needs this or advertise_addr. Give an address, or name its interface.
#bind_addr = "10.0.0.1"
#bind_addr = "{{ GetInterfaceIP \"eth0\" }}"

# Addresses of the HTTP API (port 8500) and of DNS (port 8600). Without ACLs, everyone who
# reaches the API can change the cluster's data.
#client_addr = "127.0.0.1"

# A server keeps the state of the cluster. Three or five servers survive the loss of one
# or two: on each of them, set bootstrap_expect to their number and list all in retry_join.
server           = true
bootstrap_expect = 1

# The remaining machines run client agents: on those, remove the two settings above, and list
# the servers here.
#retry_join = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]

#datacenter = "dc1"
#node_name  = "web-1" # default: the name of the host
#log_level  = "info"

# A service on this machine, with a check.
#service {
#  name = "web"
#  port = 8080
#  check {
#    http     = "http://localhost:8080/health"
#    interval = "10s"
#  }
#}
