package server

// Deprecated: These types only repeat the methods of Server. Use Server itself.
type (
	KV           struct{ *Server }
	Catalog      struct{ *Server }
	Sessions     struct{ *Server }
	Transactions struct{ *Server }
	Queries      struct{ *Server }
	Coordinates  struct{ *Server }
	Certificates struct{ *Server }
	Gossip       struct{ *Server }
	Status       struct{ *Server }
)

// deprecatedFields keeps selectors such as s.KV.KVGet compiling.
type deprecatedFields struct {
	KV           KV
	Catalog      Catalog
	Sessions     Sessions
	Transactions Transactions
	Queries      Queries
	Coordinates  Coordinates
	Certificates Certificates
	Gossip       Gossip
	Status       Status
}

func newDeprecatedFields(s *Server) deprecatedFields {
	return deprecatedFields{
		KV{s}, Catalog{s}, Sessions{s}, Transactions{s}, Queries{s}, Coordinates{s}, Certificates{s}, Gossip{s}, Status{s},
	}
}
