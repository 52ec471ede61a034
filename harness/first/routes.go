package first

import (
	"go/ast"
	"slices"
	"strings"
)

// probeWords are path segments of routes that report on the process rather than on its data.
var probeWords = []string{
	"alive", "health", "healthcheck", "healthy", "healthz", "live", "liveness", "livez", "metrics", "ping", "readiness",
	"ready", "readyz", "stats", "status", "varz", "version",
}

// internalWords are path segments of routes for other nodes and for operators.
var internalWords = []string{
	"admin", "appendentries", "cluster", "debug", "election", "gossip", "heartbeat", "installsnapshot", "internal", "join",
	"leave", "peer", "peers", "private", "quit", "raft", "reload", "replica", "replicas", "replicate", "replication",
	"requestvote", "shutdown", "snapshot", "sync",
}

// segments returns the segments of a request's path in lower case, without hyphens and underscores.
func (r Request) segments() []string {
	return strings.Split(strings.NewReplacer("-", "", "_", "").Replace(strings.ToLower(r.Path)), "/")
}

// isProbe reports whether the path seems to query the state of a process, as /healthz and /v1/status do, but not
// /orders/1/status.
func (r Request) isProbe() bool {
	segments := r.segments()
	i := slices.IndexFunc(segments, func(s string) bool { return slices.Contains(probeWords, s) })
	return i >= 0 && !slices.Contains(segments[:i], paramValue)
}

// isInternal reports whether the name of the route suggests that it is not for clients.
func (r Request) isInternal() bool {
	return strings.HasPrefix(r.Path, "/_") || strings.HasPrefix(r.Path, "/-/") ||
		slices.ContainsFunc(r.segments(), func(s string) bool { return slices.Contains(internalWords, s) })
}

// recordURL records a string literal that may be part of a URL to which the program sends requests, such as
// "http://%s/copy" or the end of peer + "/copy".
func (p *Program) recordURL(n ast.Node) {
	switch n := n.(type) {
	case *ast.BinaryExpr:
		if s := stringLiteral([]ast.Expr{n.Y}, 0); strings.Contains(s, "/") {
			p.urls = append(p.urls, s)
		}
	case *ast.BasicLit:
		if s := stringLiteral([]ast.Expr{n}, 0); strings.Contains(s, "://") || strings.HasPrefix(s, "%s/") {
			p.urls = append(p.urls, s)
		}
	}
}

// sends reports whether the program itself seems to send the request, presumably to its peers.
func (p Program) sends(r Request) bool {
	prefix, _, _ := strings.Cut(r.Path+"/", "/"+paramValue+"/")
	prefix = strings.TrimSuffix(prefix, "/")
	return prefix != "" && slices.ContainsFunc(p.urls, func(url string) bool {
		if _, rest, ok := strings.Cut(url, "://"); ok {
			url = rest
		}
		url, _, _ = strings.Cut(url, "?")
		_, path, _ := strings.Cut(url, "/")
		return strings.HasPrefix("/"+path+"/", prefix+"/")
	})
}

// readsItsWrites reports whether the test sends both writes and reads, which harness.LostWrites needs.
func (p Program) readsItsWrites() bool {
	sent, _ := p.splitRequests()
	isRead := func(r Request) bool { return r.Method == "GET" }
	return slices.ContainsFunc(sent, Request.Writes) && slices.ContainsFunc(sent, isRead)
}

// splitRequests splits the requests into those that the test sends, and those that it leaves out. Arbitrary
// requests to a route for peers or operators could damage a correct service, and a probe that succeeds
// would hide that all other requests fail.
func (p Program) splitRequests() (sent, omitted []Request) {
	keep := func(list []Request, f func(Request) bool) []Request {
		return slices.DeleteFunc(slices.Clone(list), func(r Request) bool { return !f(r) })
	}
	sent = keep(p.Requests, func(r Request) bool { return !r.isInternal() && !r.isProbe() })
	// Omit the routes that the program itself requests, unless no write would remain: nodes may also forward
	// client requests to each other.
	if rest := keep(sent, func(r Request) bool { return !p.sends(r) }); slices.ContainsFunc(rest, Request.Writes) {
		sent = rest
	}
	if len(sent) == 0 {
		sent = keep(p.Requests, func(r Request) bool { return r.Method == "GET" && r.isProbe() && !r.isInternal() })
	}
	return sent, keep(p.Requests, func(r Request) bool { return !slices.Contains(sent, r) })
}

// dataPath returns the path of a GET request, other than a probe, that the test sends, or "" if there is none.
// It prefers a path to which the test also writes.
func (p Program) dataPath() string {
	sent, _ := p.splitRequests()
	path := ""
	for _, r := range sent {
		if r.Method != "GET" || r.isProbe() {
			continue
		}
		if slices.ContainsFunc(sent, func(w Request) bool { return w.Writes() && w.Path == r.Path }) {
			return r.Path
		}
		if path == "" || path == "/" {
			path = r.Path
		}
	}
	return path
}
