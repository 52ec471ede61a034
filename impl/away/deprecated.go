package away

import (
	"context"
	"log/slog"
)

// Deprecated: Use [Record].
func Keep(ctx context.Context, dir string, log *slog.Logger) { Record(ctx, dir, log) }
