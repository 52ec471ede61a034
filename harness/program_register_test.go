package harness_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"

	"tribune/harness"
	"tribune/impl/host"
	"tribune/linearizability"
	"tribune/sim"
)

// serveRegister serves one value, with one request per connection: "=v" sets it, "?" reads it.
func serveRegister(h host.Host, onAccept func(), ctx context.Context) error {
	l, err := h.Network().Listen(ctx, "tcp", ":1")
	if err != nil {
		return err
	}
	go func() {
		<-ctx.Done()
		_ = l.Close()
	}()
	value := ""
	for {
		c, err := l.Accept()
		if err != nil {
			return nil
		}
		onAccept()
		b := make([]byte, 64)
		if n, err := c.Read(b); err == nil && b[0] == '=' {
			value = string(b[1:n])
		}
		_, _ = c.Write([]byte("=" + value)) // the client notices a missing response
		_ = c.Close()
	}
}

// doRegister sets or reads the value.
func doRegister(ctx context.Context, c *harness.Client, o *linearizability.Op) error {
	conn, err := c.Host.Network().Dial(ctx, "tcp", net.JoinHostPort(c.At, "1"))
	if err != nil {
		return fmt.Errorf("%w: %w", harness.ErrNotApplied, err)
	}
	defer func() { _ = conn.Close() }() // an error does not affect the operation
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	text := "?"
	if o.Kind == linearizability.Put {
		text = "=" + o.Value
	}
	if _, err := conn.Write([]byte(text)); err != nil {
		return err
	}
	b, err := io.ReadAll(conn)
	if err != nil || len(b) == 0 {
		return errors.Join(err, io.ErrUnexpectedEOF)
	}
	o.Seen, o.Found = string(b[1:]), len(b) > 1
	return nil
}

func generate(c *harness.Client) linearizability.Op {
	if c.Rand().IntN(2) == 0 {
		return linearizability.Op{Kind: linearizability.Get, Key: "register"}
	}
	return linearizability.Op{Kind: linearizability.Put, Key: "register", Value: fmt.Sprintf("%s-%d", c.Name, c.Operations)}
}

// program returns a System.Program that calls run on every node.
func program(run func(ctx context.Context, h host.Host) error) func(string) sim.Program {
	return func(string) sim.Program {
		return func(ctx context.Context, h host.Host, log *slog.Logger) error {
			log.Info("serving the register")
			return run(ctx, h)
		}
	}
}

// hangingRegister is a register that hangs after forty responses.
func hangingRegister(ctx context.Context, h host.Host) error {
	requests := 0
	return serveRegister(h, func() {
		if requests++; requests > 40 {
			<-ctx.Done()
		}
	}, ctx)
}
