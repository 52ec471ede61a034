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
// name returns the name of a server, or "" if the ID is unknown. Debug lines stay unchanged: there
// are many, and looking names up takes time.
func NameServers(l *slog.Logger, name func(id string) string) *slog.Logger {
	return slog.New(naming{l.Handler(), name})
}

type naming struct {
	slog.Handler
	name func(id string) string
}

// Handle implements slog.Handler.
func (n naming) Handle(ctx context.Context, r slog.Record) error {
	if r.Level < slog.LevelInfo {
		return n.Handler.Handle(ctx, r)
	}
	var names []string
	named := false
	r.Attrs(func(a slog.Attr) bool {
		named = named || a.Key == serverKey
		for _, id := range idPattern.FindAllString(a.Value.String(), -1) {
			if name := n.name(id); name != "" && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
		return true
	})
	if len(names) > 0 && !named {
		r = r.Clone()
		r.AddAttrs(slog.String(serverKey, strings.Join(names, " ")))
	}
	return n.Handler.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (n naming) WithAttrs(attrs []slog.Attr) slog.Handler {
	return naming{n.Handler.WithAttrs(attrs), n.name}
}

// WithGroup implements slog.Handler.
func (n naming) WithGroup(name string) slog.Handler { return naming{n.Handler.WithGroup(name), n.name} }
