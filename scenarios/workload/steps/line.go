package steps

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"tribune/scenarios/spec"
)

// SnapshotPath is the path at which snapshots are saved and restored.
const SnapshotPath = "/v1/snapshot"

// A Line is the method and the target of a request. Its parts keep the escapes that the step has.
type Line struct {
	Method, Path string
	params       []string // each "name" or "name=value"
}

// LineOf returns the line of a step's request. It is zero for other steps.
func LineOf(s spec.Step) Line {
	method, target, _ := strings.Cut(s.HTTP, " ")
	path, query, hasQuery := strings.Cut(target, "?")
	l := Line{Method: method, Path: path}
	if hasQuery {
		l.params = strings.Split(query, "&")
	}
	return l
}

// Target returns the path and the query.
func (l Line) Target() string {
	if len(l.params) == 0 {
		return l.Path
	}
	return l.Path + "?" + strings.Join(l.params, "&")
}

// String returns l as a value of Step.HTTP.
func (l Line) String() string { return l.Method + " " + l.Target() }

// IsRead reports whether the method is GET.
func (l Line) IsRead() bool { return l.Method == http.MethodGet }

// Is reports whether l has a method and a path.
func (l Line) Is(method, path string) bool { return l.Method == method && l.Path == path }

// Under reports whether the path begins with one of the prefixes.
func (l Line) Under(prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(l.Path, prefix) })
}

// Has reports whether the query has a parameter with one of the names.
func (l Line) Has(names ...string) bool { return slices.ContainsFunc(l.params, namedOneOf(names)) }

// With returns l with further parameters, each "name" or "name=value".
func (l Line) With(params ...string) Line {
	l.params = slices.Concat(l.params, params)
	return l
}

// Without returns l without the parameters that have one of the names.
func (l Line) Without(names ...string) Line {
	l.params = slices.DeleteFunc(slices.Clone(l.params), namedOneOf(names))
	return l
}

func namedOneOf(names []string) func(param string) bool {
	return func(param string) bool {
		escaped, _, _ := strings.Cut(param, "=")
		name, err := url.QueryUnescape(escaped)
		return err == nil && slices.Contains(names, name)
	}
}

// address returns the URL of the request at an agent, without its scheme.
func (l Line) address(agent string) string {
	return agent + httpPort + strings.ReplaceAll(l.Target(), " ", "%20")
}
