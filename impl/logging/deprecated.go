package logging

import "log/slog"

// Deprecated: Use [Component].
func Part(l *slog.Logger, name string) *slog.Logger { return Component(l, name) }
