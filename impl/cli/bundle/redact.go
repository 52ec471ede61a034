package bundle

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"

	"tribune/impl/api"
)

const hidden = "hidden"

// secretWords matches a part of the name of a field or parameter that holds a secret.
const secretWords = `(?:token|secret|passw|credential|authorization|(?:api|access|private|encrypt)[_-]?key)`

// redactor removes the secrets that it recognizes from diagnostics. The agent keeps its own secrets out of the
// recorded responses and its log, but both can contain users' text: node metadata, check URLs, request paths.
type redactor struct {
	nodeIDs map[string]bool // the members' node IDs and raft IDs, which are not redacted

	secretName *regexp.Regexp
	secrets    []*regexp.Regexp // the text between the two capture groups is secret
	base64Run  *regexp.Regexp
	uuid       *regexp.Regexp
}

func newRedactor(members []api.Member) *redactor {
	r := &redactor{
		nodeIDs:    map[string]bool{},
		secretName: regexp.MustCompile(`(?i)` + secretWords),
		secrets: []*regexp.Regexp{
			regexp.MustCompile(`(://)[^/\s]+(@)`),           // a URL's user and password
			regexp.MustCompile(`(://[^\s?]+\?)[^\s"\\]+()`), // a URL's query
			regexp.MustCompile(`(?i)(` + secretWords + `\w*(?:=|\\?": ?))(?:\\?"[^"]*"|[^\s&,"]+)()`),
			regexp.MustCompile(`(?i)(\b(?:bearer|basic|x-consul-token:|password:) )[^\s"\\]+()`),
			regexp.MustCompile(`()(?:[A-Za-z0-9+/]{43}=|[A-Za-z0-9+/]{22}==)()`), // a gossip key of 32 or 16 bytes
		},
		base64Run: regexp.MustCompile(`\\[nrt]|[A-Za-z0-9+/]+`), // the letter of \n, \r or \t does not start a run
		uuid:      regexp.MustCompile(`[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}`),
	}
	for _, m := range members {
		r.nodeIDs[m.Tags["id"]] = true
		r.nodeIDs[m.Tags["raft_id"]] = true
	}
	return r
}

func (r *redactor) text(s string) string {
	for _, secret := range r.secrets {
		s = secret.ReplaceAllString(s, "${1}"+hidden+"${2}")
	}
	// A gossip key of 24 bytes has no padding to recognize it by. Unlike hexadecimal IDs and most paths
	// of the same length, it almost always has letters of both cases.
	s = r.base64Run.ReplaceAllStringFunc(s, func(run string) string {
		if len(run) == 32 && run != strings.ToLower(run) && run != strings.ToUpper(run) {
			return hidden
		}
		return run
	})
	return r.uuids(s)
}

// uuids redacts the UUIDs in s, other than node IDs. Such a UUID may be a token, or the ID that gives access to a
// prepared query. Replacing it with a short hash still shows which lines mention the same UUID.
func (r *redactor) uuids(s string) string {
	return r.uuid.ReplaceAllStringFunc(s, func(id string) string {
		if r.nodeIDs[id] {
			return id
		}
		sum := sha256.Sum256([]byte(id))
		return fmt.Sprintf("%s-%x", hidden, sum[:4])
	})
}

// tree returns decoded JSON in redacted form, and may modify v. It hides all non-empty string values under a field
// whose name suggests a secret.
func (r *redactor) tree(v any, secret bool) any {
	switch v := v.(type) {
	case map[string]any:
		redacted := make(map[string]any, len(v))
		for name, field := range v {
			// Users choose some names, such as the keys of metadata.
			redacted[r.uuids(name)] = r.tree(field, secret || r.secretName.MatchString(name))
		}
		return redacted
	case []any:
		for i, element := range v {
			v[i] = r.tree(element, secret)
		}
	case string:
		if secret && v != "" {
			return hidden
		}
		return r.text(v)
	}
	return v
}
