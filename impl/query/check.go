package query

import (
	"fmt"
	"time"

	"tribune/impl/api"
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
