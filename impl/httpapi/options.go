package httpapi

import (
	"cmp"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
)

// options parses the common parameters of reads (Consul API: Consistency Modes, Blocking Queries). As
// in Consul, a non-positive wait means the default, and a non-positive max_stale is ignored.
func options(r *http.Request) (api.QueryOptions, error) {
	q := r.URL.Query()
	o := api.QueryOptions{Datacenter: datacenter(q), Token: token(r, q)}
	o.AllowStale = q.Has("stale")
	o.RequireConsistent = q.Has("consistent")
	var err error
	if v := q.Get("max_stale"); v != "" {
		if o.MaxStaleDuration, err = time.ParseDuration(v); err != nil {
			return o, fault.New(fault.Invalid, "Invalid max_stale value %q", v)
		}
		o.MaxStaleDuration = max(o.MaxStaleDuration, 0)
		o.AllowStale = o.AllowStale || o.MaxStaleDuration > 0
	}
	if o.AllowStale && o.RequireConsistent {
		return o, fault.New(fault.Invalid, "Cannot specify ?stale with ?consistent, conflicting semantics.")
	}
	if o.Cache, err = parseCacheControl(r.Header.Get("Cache-Control")); err != nil {
		return o, err
	}
	if o.Cache.Use = q.Has("cached"); o.Cache.Use && o.RequireConsistent {
		return o, fault.New(fault.Invalid, "Cannot specify ?cached with ?consistent, conflicting semantics.")
	}
	err = parseBlocking(q, &o)
	return o, err
}

// parseBlocking reads the parameters of a blocking query into o.
func parseBlocking(q url.Values, o *api.QueryOptions) (err error) {
	if v := q.Get("wait"); v != "" {
		if o.MaxQueryTime, err = time.ParseDuration(v); err != nil {
			return fault.New(fault.Invalid, "Invalid wait time")
		}
		o.MaxQueryTime = max(o.MaxQueryTime, 0)
	}
	if v := q.Get("index"); v != "" {
		if o.MinQueryIndex, err = strconv.ParseUint(v, 10, 64); err != nil {
			return fault.New(fault.Invalid, "Invalid index")
		}
	}
	return nil
}

// datacenter returns the datacenter that a request names, or "" if it names none.
func datacenter(q url.Values) string { return cmp.Or(q.Get("dc"), q.Get("datacenter")) }

// parseCacheControl reads a Cache-Control header (Consul API: Agent Caching), with directives separated by
// commas or spaces.
func parseCacheControl(header string) (o api.CacheOptions, err error) {
	isSeparator := func(c rune) bool { return c == ',' || c == ' ' }
	for directive := range strings.FieldsFuncSeq(strings.ToLower(header), isSeparator) {
		name, text, _ := strings.Cut(directive, "=")
		if name == "must-revalidate" {
			o.MustRevalidate = true
		}
		if name != "max-age" && name != "stale-if-error" {
			continue
		}
		seconds, err := strconv.ParseInt(text, 10, 32)
		if err != nil {
			return o, fault.New(fault.Invalid, "Invalid Cache-Control header.")
		}
		age := time.Duration(max(seconds, 0)) * time.Second
		if name == "stale-if-error" {
			o.StaleIfError = age
			continue
		}
		o.MaxAge = age
		o.MustRevalidate = o.MustRevalidate || age == 0
	}
	return o, nil
}

// explicitToken returns the secret that a request carries, in Consul's order of precedence: ?token,
// X-Consul-Token, then a bearer token (RFC 6750).
func explicitToken(r *http.Request, q url.Values) string {
	if t := q.Get("token"); t != "" {
		return t
	}
	if t := r.Header.Get("X-Consul-Token"); t != "" {
		return t
	}
	words := strings.Fields(r.Header.Get("Authorization"))
	if len(words) > 1 && strings.EqualFold(words[0], "bearer") {
		return words[1]
	}
	return ""
}

// uintParameter parses an optional unsigned parameter. An invalid number yields strconv's error, which the
// KV endpoints send with status 500, as in Consul. An empty value is invalid too, since ?cas must not mean ?cas=0.
func uintParameter(q url.Values, name string) (n uint64, present bool, err error) {
	if !q.Has(name) {
		return 0, false, nil
	}
	n, err = strconv.ParseUint(q.Get(name), 10, 64)
	return n, true, err
}
