package rpc

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/status"

	"tribune/impl/base/fault"
)

// LaneCalls returns how many calls have arrived on a lane.
func (s *Server) LaneCalls() int64 { return s.laneCalls.Load() }

// serveLane handles the calls on a lane, until one fails or the client resets the lane.
func (s *Server) serveLane(_ any, stream grpc.ServerStream) error {
	for {
		var call laneCall
		if err := stream.RecvMsg(&call); err != nil {
			return err
		}
		s.laneCalls.Add(1)
		if err := s.serveCall(stream, call); err != nil {
			return err
		}
	}
}

// serveCall does for a call on a lane what gRPC does for an ordinary one.
func (s *Server) serveCall(stream grpc.ServerStream, call laneCall) error {
	handler := s.handlers[call.method]
	if handler == nil {
		return errDeclined
	}
	if s.draining.Load() {
		// gRPC refuses only new streams. A declined write would wait for a new connection to this server, and could not move.
		return toWire(fault.New(fault.Unavailable, "this server is shutting down"))
	}
	ctx, cancel := withOptionalTimeout(stream.Context(), call.timeout)
	defer cancel()
	decode := func(request any) error {
		if s.codec.Unmarshal(call.request, request) != nil {
			return errDeclined
		}
		return nil
	}
	response, err := handler(s, ctx, decode, nil)
	if ctx.Err() != nil {
		// gRPC drops the result of an ordinary call that has ended, and handlers rely on that.
		if encoded, ok := response.(mem.Buffer); ok {
			encoded.Free() // it holds room in the outbox
		}
		return status.FromContextError(ctx.Err()).Err()
	}
	if err != nil {
		return err
	}
	return stream.SendMsg(response)
}

func withOptionalTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	if timeout == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, timeout)
}
