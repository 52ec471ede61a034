package tour

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/miekg/dns"
)

// The other stops change an object, and look for that change in a response. A change also repairs much: it refreshes caches,
// and rewrites the object. The code here reads whole answers instead, including what they say about themselves.

// quietInstance is an external instance that never changes. Each optional field has a value, so that its loss shows.
const quietInstance = `{"Node": "ext-quiet", "ID": "00000000-0000-4000-8000-00000000c0de", "Address": "192.0.2.5",
	"TaggedAddresses": {"wan": "198.51.100.5"}, "NodeMeta": {"rack": "r1"},
	"Service": {"Service": "tour-quiet", "Tags": ["b", "a"], "Address": "192.0.2.6", "Port": 80, "Meta": {"version": "1"},
		"TaggedAddresses": {"wan": {"Address": "198.51.100.6", "Port": 8080}},
		"Weights": {"Passing": 3, "Warning": 2}, "EnableTagOverride": true},
	"Check": {"CheckID": "quiet", "Name": "quiet", "ServiceID": "tour-quiet", "Status": "warning", "Notes": "notes", "Output": "output"}}`

// sameAnswers requires that stale and cached reads of an unchanged service return what a consistent read did in the first lap,
// and claim to be current.
func sameAnswers(v *visit) {
	const read = "/v1/health/service/tour-quiet"
	if v.dc.quietAnswer == "" {
		v.must("PUT /v1/catalog/register", quietInstance, v.dc.first())
		v.await([]string{v.dc.first()}, prompt, "a registered instance", func(agent string) error {
			r := v.get(agent, read+"?consistent")
			v.dc.quietAnswer = r.body
			return r.has("ext-quiet")
		})
	}
	expect := func(agents []string, mode string, limit time.Duration, isCurrent func(response) error) {
		v.await(agents, limit, "the answer of the first lap to GET "+read+mode, func(agent string) error {
			r := v.get(agent, read+mode)
			if err := r.equals(v.dc.quietAnswer); err != nil {
				return err
			}
			return isCurrent(r)
		})
	}
	expect(v.dc.agents, "?stale", prompt, v.isInContact)

	cacheLimit := prompt
	if v.after.backoff {
		cacheLimit += 2 * longestBackoff // with its jitter
	}
	expect(v.caching(v.dc.agents), "?cached", cacheLimit, isRefreshed)
}

// caching returns those of the agents whose caches serve HTTP requests, and records the others as an omission.
func (t *Tour) caching(agents []string) []string {
	lacksCache := func(agent string) bool { return !t.cluster.Settings(agent).HTTP.Cache }
	with := slices.DeleteFunc(slices.Clone(agents), lacksCache)
	if others := without(agents, with...); len(others) > 0 {
		t.run.Omit(`the Age of cached reads in the tour's stop "same-answers", since http_config.use_cache is false at %s`, strings.Join(others, ", "))
	}
	return with
}

// isInContact returns an error unless a response comes from a server that has recently heard from a leader.
func (t *Tour) isInContact(r response) error {
	known, contact := r.header.Get("X-Consul-KnownLeader"), r.header.Get("X-Consul-LastContact")
	milliseconds, err := strconv.Atoi(contact)
	isRecent := err == nil && time.Duration(milliseconds)*time.Millisecond <= t.stretch(prompt)
	if known != "true" || !isRecent {
		return fmt.Errorf("got X-Consul-KnownLeader %q and X-Consul-LastContact %q", known, contact)
	}
	return nil
}

// isRefreshed returns an error unless a response comes from a cache whose refresh works. The read that fills a cache has no
// Age, so it must be repeated.
func isRefreshed(r response) error {
	switch age := r.header.Get("Age"); age {
	case "0":
		return nil
	case "":
		return fmt.Errorf("got X-Cache %q and no Age", r.header.Get("X-Cache"))
	default:
		return fmt.Errorf("got the Age %s, although the servers are reachable", age)
	}
}

// resolve returns an error unless a program can reach a service through an agent's DNS server, both by its address and by
// the target of its first SRV record.
func (c *client) resolve(agent, service string, deadline time.Duration) error {
	if _, err := c.lookUp(agent, service, dns.TypeA, deadline); err != nil {
		return err
	}
	record, err := c.lookUp(agent, service, dns.TypeSRV, deadline)
	if err != nil {
		return err
	}
	target := record.(*dns.SRV).Target
	if _, err = c.lookUp(agent, target, dns.TypeA, deadline); err == nil {
		return nil
	}
	if _, errIPv6 := c.lookUp(agent, target, dns.TypeAAAA, deadline); errIPv6 != nil {
		return fmt.Errorf("%w, and %w", err, errIPv6)
	}
	return nil
}
