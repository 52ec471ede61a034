package httpapi

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"tribune/impl/api"
	"tribune/impl/api/names"
)

// hasForbiddenCharacters reports whether a request's path has unprintable characters that are not allowed there.
// Names with such characters can still be created through a request body or a configuration file, so they are allowed
// in DELETE requests, in force-leave, and in the routes that take the ID of a local service or check.
func hasForbiddenCharacters(r *http.Request) bool {
	path := r.URL.Path
	return strings.ContainsFunc(path, func(c rune) bool { return !unicode.IsPrint(c) }) &&
		r.Method != http.MethodDelete && !takesLocalID(path) && !strings.HasPrefix(path, "/v1/agent/force-leave/")
}

// takesLocalID reports whether path is below a prefix with routes that take the ID of a local service or check.
func takesLocalID(path string) bool {
	return strings.HasPrefix(path, "/v1/agent/service/") || strings.HasPrefix(path, "/v1/agent/check/") ||
		strings.HasPrefix(path, "/v1/agent/health/service/id/")
}

// redirectTarget returns the correct URL for a request with repeated slashes in its route, as sent
// by clients that join a base and a path. Slashes within the key or ID after the route are part of
// it, except below queryPath or with MergeSlashes. A correct route that takes the ID of a local service or check
// is not redirected if that ID exists. To address a key that begins with a slash, write that slash as %2F.
func (s *server) redirectTarget(u *url.URL) (to string, ok bool) {
	if !strings.Contains(u.Path, "//") {
		return "", false
	}
	path := u.EscapedPath()
	to = path
	for strings.Contains(to, "//") {
		to = strings.ReplaceAll(to, "//", "/")
	}
	if e, _ := s.find(to); strings.HasSuffix(e.path, "/") && e.path != queryPath {
		if id, ok := strings.CutPrefix(u.Path, e.path); ok && takesLocalID(e.path) && s.isLocalID(id) {
			return "", false // such as "/web", the name of a Docker container
		}
		if !s.MergeSlashes {
			to = e.path + skipSegments(path, strings.Count(e.path, "/"))
		}
	}
	if u.RawQuery != "" {
		return to + "?" + u.RawQuery, to != path
	}
	return to, to != path
}

// skipSegments returns the rest of path after n runs of slashes.
func skipSegments(path string, n int) string {
	for range n {
		_, path, _ = strings.Cut(path, "/")
		path = strings.TrimLeft(path, "/")
	}
	return path
}

// isLocalID reports whether this agent has a service or a check with the given ID.
func (s *server) isLocalID(id string) bool {
	return slices.ContainsFunc(s.Local.Checks(), func(c api.HealthCheck) bool { return names.Equal(c.CheckID, id) }) ||
		slices.ContainsFunc(s.Local.Services(), func(n api.AgentService) bool { return names.Equal(n.ID, id) })
}
