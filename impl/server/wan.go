package server

import (
	"context"

	"tribune/impl/fault"
)

// forwardToDatacenter refuses a request for another datacenter.
func (s *Server) forwardToDatacenter(context.Context, *call) error {
	return fault.New(fault.Internal, fault.TextNoPath)
}
