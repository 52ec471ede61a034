package queue

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"os"

	"tribune/impl/host"
)

// Run runs the service on a host until ctx ends.
//
// Deprecated: Use [Main].
func Run(ctx context.Context, h host.Host, log *slog.Logger) error {
	const dir = "/queue"
	if err := host.MakeDir(h.FS(), dir, 0o755); err != nil {
		return err
	}
	f, err := h.FS().OpenFile(dir+"/"+fileName, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // acknowledged changes are already synced
	q := &Queue{disk: f}
	if err := errors.Join(h.FS().SyncDir(dir), q.load()); err != nil {
		return err
	}
	log.Info("opened", "jobs", len(q.jobs))
	l, err := h.Network().Listen(ctx, "tcp", ":"+port)
	if err != nil {
		return err
	}
	server := &http.Server{Handler: q.routes()}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
