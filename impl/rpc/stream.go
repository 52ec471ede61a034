package rpc

import (
	"context"
	"io"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"tribune/impl/api"
	"tribune/impl/base/fault"
)

// Stream is the response to a request that transfers more data than fits in a message. Opening a
// stream is safe to repeat, so the request is routed, retried and timed out like any other. The data is
// transferred when the receiver of the response calls Run, which it must do exactly once.
type Stream struct {
	Meta api.QueryMeta
	// Run transfers the data: in is the caller's input, and out receives the handler's output. In a Stream
	// returned by Call, it sends all of in first, and has no timeout of its own: the connection's keepalive
	// detects a dead peer.
	Run func(ctx context.Context, in io.Reader, out io.Writer) error
}

// chunkSize is the maximum size of the data in one message of a stream.
const chunkSize = 128 << 10

// handleStream returns the Method for a request whose response is a Stream.
func handleStream[Request any](name string, open func(context.Context, Request) (Stream, error)) Method {
	handler := func(_ any, stream grpc.ServerStream) error {
		var r Request
		if err := stream.RecvMsg(&r); err != nil {
			return err
		}
		ctx, cancel := context.WithCancel(stream.Context())
		defer cancel()
		s, err := open(ctx, r)
		if err != nil {
			return toWire(err)
		}
		if stream.SendMsg(&s.Meta) != nil {
			cancel() // Run must still be called, to release what open acquired
		}
		return toWire(s.Run(ctx, &chunkReader{receive: stream.RecvMsg}, chunkWriter(stream.SendMsg)))
	}
	return Method{stream: &grpc.StreamDesc{StreamName: name, Handler: handler, ServerStreams: true, ClientStreams: true}}
}

// open sends a request and makes s the local end of the server's stream. The context limits only the
// wait for the response.
func (s *Stream) open(ctx context.Context, conn *grpc.ClientConn, method string, request any) error {
	streamCtx, release := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, release)()
	stream, err := conn.NewStream(streamCtx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, method)
	if err == nil {
		_ = stream.SendMsg(request) // a failure ends the stream, and RecvMsg has its cause
		err = stream.RecvMsg(&s.Meta)
	}
	if err != nil {
		release()
		if status.Code(err) == codes.Unimplemented {
			return fault.New(fault.Internal, "a server runs an older release, upgrade it first: %w", fromWire(err, false))
		}
		return fromWire(err, false)
	}
	s.Run = func(ctx context.Context, in io.Reader, out io.Writer) error {
		defer release()
		defer context.AfterFunc(ctx, release)()
		// SendMsg returns io.EOF if the handler has ended early.
		if _, err := io.Copy(chunkWriter(stream.SendMsg), in); err != nil && err != io.EOF {
			return err
		}
		_ = stream.CloseSend() // always nil
		_, err := io.Copy(out, &chunkReader{receive: func(chunk any) error {
			if err := stream.RecvMsg(chunk); err != io.EOF {
				return fromWire(err, true)
			}
			return io.EOF
		}})
		return err
	}
	return nil
}

// chunkWriter sends bytes as messages.
type chunkWriter func(message any) error

func (send chunkWriter) Write(p []byte) (n int, err error) {
	for chunk := range slices.Chunk(p, chunkSize) {
		if err := send(chunk); err != nil {
			return n, err
		}
		n += len(chunk)
	}
	return n, nil
}

// chunkReader reads the messages of a chunkWriter.
type chunkReader struct {
	receive func(message any) error
	rest    []byte
}

func (r *chunkReader) Read(p []byte) (int, error) {
	for len(r.rest) == 0 {
		r.rest = nil
		if err := r.receive(&r.rest); err != nil {
			return 0, err
		}
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}
