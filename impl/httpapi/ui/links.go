package ui

import (
	"net/url"
	"strings"
)

// links builds the URLs of the pages of one datacenter.
type links struct {
	Root       string // Config.Path
	Datacenter string
}

// Home returns the URL of the home page, which ends in a slash.
func (l links) Home() string { return l.Root + escapeSegment(l.Datacenter) + "/" }

// Link returns the URL with the given segments, which may hold any bytes.
func (l links) Link(segments ...string) string {
	escaped := make([]string, len(segments))
	for i, s := range segments {
		escaped[i] = escapeSegment(s)
	}
	return l.Home() + strings.Join(escaped, "/")
}

// KeyLink returns the URL of one of the pages of a key or folder.
func (l links) KeyLink(page, key string) string {
	segments := strings.Split(page+"/"+key, "/")
	if last := len(segments) - 1; segments[last] == "" {
		return l.Link(segments[:last]...) + "/"
	}
	return l.Link(segments...)
}

// Browsers remove the segments "." and "..", even if they are percent-encoded. http.ServeMux removes
// empty segments, and treats the segment "%2F" as a trailing slash. These segments are marked
// with a leading tilde. A segment such as "~." gets another tilde, which keeps the encoding reversible.
const mark = "~"

func needsMark(segment string) bool {
	s := strings.TrimLeft(segment, mark)
	return s == "" || s == "." || s == ".." || s == "/"
}

func escapeSegment(s string) string {
	if needsMark(s) {
		s = mark + s
	}
	return url.PathEscape(s)
}

// unmark returns the name that a segment encodes. The segment must already be percent-decoded.
func unmark(segment string) string {
	if needsMark(segment) {
		return strings.TrimPrefix(segment, mark)
	}
	return segment
}

// unmarkKey returns the key that a path from KeyLink encodes. The path must already be percent-decoded.
func unmarkKey(path string) string {
	segments := strings.Split(path, "/")
	for i, s := range segments {
		segments[i] = unmark(s)
	}
	return strings.Join(segments, "/")
}
