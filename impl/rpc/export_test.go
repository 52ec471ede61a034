package rpc

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/grpc/mem"
)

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
