package query

import (
	"fmt"
	"strings"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/limit"
)

// A validationError reports an invalid prepared query or request. The texts follow Consul's; clients match on them.
type validationError string

// ErrUnknown is returned for a change to a query that does not exist.
const ErrUnknown validationError = "Cannot modify non-existent prepared query"

func (e validationError) Error() string { return string(e) }

func invalidf(format string, args ...any) error { return validationError(fmt.Sprintf(format, args...)) }

// redactedToken replaces a token that the reader may not see. A query that has it is refused, since
// writing the query back would lose the real token.
const redactedToken = "<hidden>"

// Check validates a query without reading the state. Its template is checked later, by Apply.
func Check(q api.PreparedQuery) error {
	if err := checkLimits(q); err != nil {
		return err
	}
	f := q.Service.Failover
	switch {
	case q.Name == "" && q.Template.Type == "" && q.Session == "":
		return invalidf("Must be bound to a session")
	case q.Token == redactedToken:
		return invalidf("Bad Token '%s', it looks like a query definition with a redacted token was submitted", q.Token)
	case q.Service.Service == "":
		return invalidf("Must provide a Service name to query")
	case f.NearestN < 0:
		return invalidf("Bad NearestN '%d', must be >= 0", f.NearestN)
	case len(f.Targets) > 0 && (f.NearestN > 0 || len(f.Datacenters) > 0):
		return invalidf("Targets cannot be populated with NearestN or Datacenters")
	case q.DNS.TTL == "":
		return nil
	}
	ttl, err := time.ParseDuration(q.DNS.TTL)
	if err != nil {
		return invalidf("Bad DNS TTL '%s': %v", q.DNS.TTL, err)
	}
	if ttl < 0 {
		return invalidf("DNS TTL '%d', must be >=0", ttl)
	}
	return nil
}

// maxInterpolations limits the ${...} in a template, each of which may repeat the name that it is expanded for.
const maxInterpolations = 256

// checkLimits bounds the cost of compiling and expanding a template, which all servers pay.
func checkLimits(q api.PreparedQuery) error {
	if err := limit.Names("query name", q.Name); err != nil || q.Template.Type == "" {
		return err
	}
	n := 0
	mapStrings(q.Service, func(text string) string {
		n += strings.Count(text, "${")
		return text
	})
	if n > maxInterpolations {
		return invalidf("the template has %d interpolations, more than the limit of %d", n, maxInterpolations)
	}
	if _, err := new(limit.Patterns).Compile(q.Template.Regexp); err != nil {
		return invalidf("Bad Regexp: %v", err)
	}
	return nil
}
