package logging

import (
	"context"
	"log/slog"
	"regexp"
	"slices"
	"strings"
)

// idPattern matches the node IDs by which raft names servers.
var idPattern = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// serverKey is the attribute that lists the names of the servers whose IDs appear in a line.
const serverKey = "server"

// NameServers returns a logger that adds the names of servers to lines whose attributes contain their IDs.
// name returns the name of a server, or "" if the ID is unknown. Lines that already have a server attribute
// stay unchanged. So do lines below the info level: there are many, and looking names up takes time.
// Attributes added by Logger.With are not examined.
func NameServers(l *slog.Logger, name func(id string) string) *slog.Logger {
	return slog.New(namingHandler{l.Handler(), name})
}

type namingHandler struct {
	slog.Handler
	name func(id string) string
}

// Handle implements slog.Handler.
func (n namingHandler) Handle(ctx context.Context, r slog.Record) error {
	if r.Level < slog.LevelInfo {
		return n.Handler.Handle(ctx, r)
	}
	var names []string
	hasServerKey := false
	r.Attrs(func(a slog.Attr) bool {
		hasServerKey = hasServerKey || a.Key == serverKey
		for _, id := range idPattern.FindAllString(a.Value.String(), -1) {
			if name := n.name(id); name != "" && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
		return true
	})
	if len(names) > 0 && !hasServerKey {
		r = r.Clone()
		r.AddAttrs(slog.String(serverKey, strings.Join(names, " ")))
	}
	return n.Handler.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (n namingHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return namingHandler{n.Handler.WithAttrs(attrs), n.name}
}

// WithGroup implements slog.Handler.
func (n namingHandler) WithGroup(name string) slog.Handler {
	return namingHandler{n.Handler.WithGroup(name), n.name}
}
