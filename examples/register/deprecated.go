package register

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"sync"

	"tribune/impl/host"
)

// Run runs a node on a host until ctx ends. other is the name of its peer, and primary that of the initial primary.
//
// Deprecated: Use [Main].
func Run(ctx context.Context, h host.Host, log *slog.Logger, name, other, primary string) error {
	l, err := h.Network().Listen(ctx, "tcp", ":"+port)
	if err != nil {
		return err
	}
	n := newNode(name, other, primary)
	n.client.Transport = &http.Transport{DialContext: h.Network().Dial}
	server := &http.Server{Handler: n.routes()}
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { n.watch(ctx, log) })
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
