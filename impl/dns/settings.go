package dns

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// Settings correspond to dns_config and recursors in Consul's configuration. Apply can replace them while
// the server runs.
type Settings struct {
	AllowStale bool          // any server may answer, not only the leader
	MaxStale   time.Duration // a staler result is read again from the leader

	NodeTTL time.Duration
	// ServiceTTL is keyed by service name. "PREFIX*" matches all names with that prefix; an exact match
	// takes precedence, then the longest prefix.
	ServiceTTL map[string]time.Duration

	OnlyPassing        bool // exclude instances with a warning; does not apply to prepared queries
	EnableTruncate     bool // set the TC bit if UDPAnswerLimit or the size limit shortens our own UDP response
	UDPAnswerLimit     int  // maximum answers from the catalog for a client limited to 512 bytes; 0: no limit
	ARecordLimit       int  // maximum instance addresses in the answer for a service or prepared query; 0: no limit
	DisableCompression bool // do not compress names, except to make a recursor's response fit
	NodeMetaTXT        bool // add node metadata as TXT records to the additional section

	SOA SOA

	Recursors        []string // IP or IP:PORT (default port 53); config.Config.Expand first resolves host names
	RecursorTimeout  time.Duration
	RecursorStrategy Strategy

	// SeveralTags makes A.B.NAME.service request instances with both tags A and B. Without it, as
	// in Consul, it requests the tag "A.B".
	SeveralTags bool
}

// SOA holds the timers of the domain's SOA record, in seconds.
type SOA struct {
	Refresh, Retry, Expire uint32
	MinTTL                 uint32 // caching time of negative answers
}

// Strategy is the order in which recursors are queried.
type Strategy string

// The values of RecursorStrategy.
const (
	Sequential Strategy = "sequential"
	Random     Strategy = "random"
)

// DefaultSettings returns Consul's defaults.
func DefaultSettings() Settings {
	return Settings{
		AllowStale:       true,
		MaxStale:         87600 * time.Hour,
		UDPAnswerLimit:   3,
		NodeMetaTXT:      true,
		SOA:              SOA{Refresh: 3600, Retry: 600, Expire: 86400},
		RecursorTimeout:  2 * time.Second,
		RecursorStrategy: Sequential,
	}
}

// Validate returns an error for invalid settings.
func (s Settings) Validate() error {
	_, err := compile(s)
	return err
}

// ValidateRecursors is the part of Validate that checks the addresses in Recursors.
func (s Settings) ValidateRecursors() error {
	for _, text := range s.Recursors {
		if _, err := parseRecursor(text); err != nil {
			return err
		}
	}
	return nil
}

// compiledSettings are validated Settings, with recursors and TTL patterns parsed.
type compiledSettings struct {
	Settings
	recursors []netip.AddrPort
	exact     map[string]time.Duration // TTL of a service by its name
	prefixes  []prefixTTL              // longest first
}

type prefixTTL struct {
	prefix string
	ttl    time.Duration
}

func compile(s Settings) (*compiledSettings, error) {
	r := &compiledSettings{Settings: s, exact: map[string]time.Duration{}}
	for _, name := range slices.Sorted(maps.Keys(s.ServiceTTL)) {
		ttl := s.ServiceTTL[name]
		if ttl < 0 {
			return nil, fmt.Errorf("service_ttl of %q: %v is negative", name, ttl)
		}
		if prefix, ok := strings.CutSuffix(strings.ToLower(name), "*"); ok {
			r.prefixes = append(r.prefixes, prefixTTL{prefix, ttl})
		} else {
			r.exact[prefix] = ttl
		}
	}
	slices.SortStableFunc(r.prefixes, func(a, b prefixTTL) int { return cmp.Compare(len(b.prefix), len(a.prefix)) })
	for _, text := range s.Recursors {
		addr, err := parseRecursor(text)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(r.recursors, addr) { // as in Consul, duplicates are dropped
			r.recursors = append(r.recursors, addr)
		}
	}
	switch {
	case s.NodeTTL < 0:
		return nil, fmt.Errorf("node_ttl: %v is negative", s.NodeTTL)
	case s.UDPAnswerLimit < 0:
		return nil, fmt.Errorf("udp_answer_limit: %d is negative", s.UDPAnswerLimit)
	case s.ARecordLimit < 0:
		return nil, fmt.Errorf("a_record_limit: %d is negative", s.ARecordLimit)
	case s.RecursorStrategy != Sequential && s.RecursorStrategy != Random:
		return nil, fmt.Errorf("recursor_strategy: %q is neither %q nor %q", s.RecursorStrategy, Sequential, Random)
	case len(r.recursors) > 0 && s.RecursorTimeout <= 0:
		return nil, fmt.Errorf("recursor_timeout: %v is not positive", s.RecursorTimeout)
	}
	return r, nil
}

// parseRecursor parses the address of a recursor: IP, [IP] or IP:PORT.
func parseRecursor(text string) (netip.AddrPort, error) {
	addr, err := netip.ParseAddrPort(text)
	if err != nil {
		addr, err = netip.ParseAddrPort(net.JoinHostPort(strings.Trim(text, "[]"), "53"))
	}
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("recursors: %q is neither an IP nor an IP with a port", text)
	}
	return netip.AddrPortFrom(addr.Addr().Unmap(), addr.Port()), nil
}

// serviceTTL returns the TTL of answers about a service.
func (r *compiledSettings) serviceTTL(name string) time.Duration {
	name = strings.ToLower(name)
	if ttl, ok := r.exact[name]; ok {
		return ttl
	}
	for _, p := range r.prefixes {
		if strings.HasPrefix(name, p.prefix) {
			return p.ttl
		}
	}
	return 0
}

// seconds returns a TTL in wire format (RFC 2181, 8: 31 bits).
func seconds(ttl time.Duration) uint32 {
	return uint32(min(max(ttl, 0)/time.Second, math.MaxInt32))
}
