package rpc

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/status"

	"tribune/impl/base/fault"
	"tribune/impl/base/sizes"
)

// BusyStreak is the number of the first call in a row that uses a lane.
const BusyStreak = busyStreak

// ServeWithoutLanes is Serve of the releases before 0.15.0.
func ServeWithoutLanes(p *Port, methods ...Method) *Server {
	s := newServer(sizes.Limits{})
	s.start(p, methods)
	return s
}

// OpenLane returns a lane that the client does not manage.
func (c *Client) OpenLane(ctx context.Context, address string) (grpc.ClientStream, error) {
	l, err := c.link(address)
	if err != nil {
		return nil, err
	}
	return openLane(ctx, l.conn)
}

// EncodeLaneCall returns the message that carries a request on a lane.
func EncodeLaneCall(method string, request any) ([]byte, error) {
	encoded, err := newCodec().Marshal(request)
	return laneCall{method: method, request: encoded}.encode().Materialize(), err
}

// KindOfSent returns the kind of the error with which a lane has ended after a call.
func KindOfSent(err error) fault.Kind { return fault.Of(fromWire(err, true)) }

// IsDeclined reports whether a lane has ended with errDeclined.
func IsDeclined(err error) bool { return status.Code(err) == codeDeclined }

// BeforeQueueing returns m with a hook that runs when gRPC has found the request to be open, and is about to queue its
// large response.
func BeforeQueueing(m Method, hook func(request context.Context)) Method {
	handle := m.desc.Handler
	m.desc.Handler = func(server any, ctx context.Context, decode func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
		response, err := handle(server, ctx, decode, nil)
		if buffer, ok := response.(mem.Buffer); ok {
			response = hookedBuffer{buffer, func() { hook(ctx) }}
		}
		return response, err
	}
	return m
}

type hookedBuffer struct {
	mem.Buffer
	onRef func()
}

func (b hookedBuffer) Ref() {
	b.onRef()
	b.Buffer.Ref()
}
