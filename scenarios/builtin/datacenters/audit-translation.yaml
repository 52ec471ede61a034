about: >
  With translate_wan_addrs, servers return the WAN addresses of nodes and services in other datacenters,
  and the LAN addresses in their own.
topics: [datacenters]
topology: {servers: 1, clients: 1}
datacenters: [{region: europe-west1}, {region: europe-north1, servers: 1}]
workload: {rate: 1, keys: 1, audits: [translation]}
duration: 50s
