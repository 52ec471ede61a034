package catalog

import "tribune/impl/store"

// TallyNodes returns a running count of what CountNodes counts.
func TallyNodes(s *store.Store) (*store.Tally, error) { return s.Tally(nodes, "id") }

// TallyInstances returns a running count of the service instances.
func TallyInstances(s *store.Store) (*store.Tally, error) { return s.Tally(services, "id") }

// TallyServices returns a running count of what CountServices counts.
func TallyServices(s *store.Store) (*store.Tally, error) { return s.Tally(services, "name") }
