// Released programs as they are, each built with its own versions of libraries. See examples/run.
module example.com/released

go 1.26.7

require (
	github.com/hashicorp/serf v0.11.0
	tribune v0.0.0
)

require (
	github.com/anishathalye/porcupine v1.3.1 // indirect
	github.com/goccy/go-yaml v1.19.2 // indirect
	github.com/hashicorp/errwrap v1.1.0 // indirect
	github.com/hashicorp/go-immutable-radix v1.3.1 // indirect
	github.com/hashicorp/go-metrics v0.7.0 // indirect
	github.com/hashicorp/go-msgpack/v2 v2.1.5 // indirect
	github.com/hashicorp/go-sockaddr v1.0.7 // indirect
	github.com/hashicorp/golang-lru v1.0.2 // indirect
	github.com/hashicorp/logutils v1.0.0 // indirect
	golang.org/x/net v0.60.0 // indirect
	golang.org/x/sync v0.25.0 // indirect
	golang.org/x/sys v0.51.0 // indirect
	golang.org/x/term v0.47.0 // indirect
	golang.org/x/text v0.45.0 // indirect
	gonum.org/v1/gonum v0.17.0 // indirect
)

replace tribune => ../..

replace (
	github.com/Shopify/toxiproxy/v2 => github.com/Shopify/toxiproxy/v2 v2.11.0
	github.com/hashicorp/serf => github.com/hashicorp/serf v0.11.0
	github.com/inbucket/inbucket/v3 => github.com/inbucket/inbucket/v3 v3.2.0
	github.com/johannesboyne/gofakes3 => github.com/johannesboyne/gofakes3 v1.2.0
	github.com/letsencrypt/pebble/v2 => github.com/letsencrypt/pebble/v2 v2.10.3
)
