package tour

import (
	"fmt"
	"strconv"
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

// sameAnswers requires that each kind of read of an unchanged service returns what it did in the first lap, and claims to be current.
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
	expect := func(mode string, limit time.Duration, isCurrent func(response) error) {
		v.await(v.dc.agents, limit, "the answer of the first lap to GET "+read+mode, func(agent string) error {
			r := v.get(agent, read+mode)
			if err := r.equals(v.dc.quietAnswer); err != nil {
				return err
			}
			return isCurrent(r)
		})
	}
	expect("?stale", prompt, v.isInContact)

	cacheLimit := prompt
	if v.after.backoff {
		cacheLimit += 2 * longestBackoff // with its jitter
	}
	expect("?cached", cacheLimit, isRefreshed)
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

// isRefreshed returns an error if a cached response says that its refresh fails.
func isRefreshed(r response) error {
	if age := r.header.Get("Age"); age != "" && age != "0" {
		return fmt.Errorf("got the Age %s, although the servers are reachable", age)
	}
	return nil
}

// resolve returns an error unless a program can reach a service through an agent's DNS server, both by its address and by
// the target of its first SRV record.
func (c *client) resolve(agent, service string) error {
	if _, err := c.lookUp(agent, service, dns.TypeA); err != nil {
		return err
	}
	record, err := c.lookUp(agent, service, dns.TypeSRV)
	if err != nil {
		return err
	}
	target := record.(*dns.SRV).Target
	if _, err = c.lookUp(agent, target, dns.TypeA); err == nil {
		return nil
	}
	if _, errIPv6 := c.lookUp(agent, target, dns.TypeAAAA); errIPv6 != nil {
		return fmt.Errorf("%w, and %w", err, errIPv6)
	}
	return nil
}
