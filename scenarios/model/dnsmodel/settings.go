package dnsmodel

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"tribune/scenarios/model/aclmodel"
)

// Settings are the settings of an agent that change its answers. Their JSON is a configuration file.
type Settings struct {
	Domain    string     `json:"domain"` // this or AltDomain is "consul."
	AltDomain string     `json:"alt_domain,omitempty"`
	Recursors []Recursor `json:"recursors,omitempty"`
	Answers   `json:"dns_config"`
}

// Answers are the settings below dns_config.
type Answers struct {
	NodeTTL            seconds            `json:"node_ttl,omitempty"`
	ServiceTTL         map[string]seconds `json:"service_ttl,omitempty"`
	SOA                `json:"soa"`
	AllowStale         bool    `json:"allow_stale"`
	OnlyPassing        bool    `json:"only_passing,omitempty"`
	SeveralTags        bool    `json:"several_tags,omitempty"`
	NodeMetaTXT        bool    `json:"enable_additional_node_meta_txt"`
	EnableTruncate     bool    `json:"enable_truncate,omitempty"`
	DisableCompression bool    `json:"disable_compression,omitempty"`
	UDPAnswerLimit     int     `json:"udp_answer_limit"`
	ARecordLimit       int     `json:"a_record_limit,omitempty"`
	RecursorStrategy   string  `json:"recursor_strategy"`
	RecursorTimeout    seconds `json:"recursor_timeout,omitempty"`
}

// SOA has the times of the SOA record, in seconds.
type SOA struct {
	Refresh uint32 `json:"refresh"`
	Retry   uint32 `json:"retry"`
	Expire  uint32 `json:"expire"`
	MinTTL  uint32 `json:"min_ttl"`
}

// seconds is a duration that a configuration file writes as "7s".
type seconds int

// MarshalText implements encoding.TextMarshaler.
func (s seconds) MarshalText() ([]byte, error) { return fmt.Appendf(nil, "%ds", s), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *seconds) UnmarshalText(text []byte) error {
	d, err := time.ParseDuration(string(text))
	*s = seconds(d.Seconds())
	return err
}

// DefaultSettings returns the settings of an agent that has configured none.
func DefaultSettings() Settings {
	return Settings{Domain: "consul.", Answers: Answers{
		SOA: SOA{Refresh: 3600, Retry: 600, Expire: 86400}, AllowStale: true, NodeMetaTXT: true, UDPAnswerLimit: 3,
	}}
}

// File returns the settings as a configuration file in JSON.
func (s Settings) File() []byte {
	text, _ := json.Marshal(s) // all values are plain data
	return text
}

// NewSettings returns random settings for the agent with this number.
func NewSettings(rng *rand.Rand, agent int) Settings {
	coin := func() bool { return rng.IntN(2) == 0 }
	s := Settings{
		Domain: "consul.", AltDomain: pick(rng, "", "alt.consul.", "discovery.test."),
		Recursors: pick(rng, nil, nil, []Recursor{Working}, []Recursor{Working}, []Recursor{Failing, Working}, []Recursor{Failing},
			[]Recursor{Working, Spare}),
		Answers: Answers{
			NodeTTL: pick[seconds](rng, 0, 7, 7), ServiceTTL: map[string]seconds{},
			SOA:        SOA{100 + rng.Uint32N(9), 200 + rng.Uint32N(9), 300 + rng.Uint32N(9), rng.Uint32N(4)},
			AllowStale: coin(), OnlyPassing: coin(), SeveralTags: coin(), NodeMetaTXT: rng.IntN(3) > 0,
			EnableTruncate: coin(), DisableCompression: coin(),
			UDPAnswerLimit: pick(rng, 0, 1, 2, 3), ARecordLimit: pick(rng, 0, 1, 2),
			RecursorStrategy: pick(rng, "sequential", "random"), RecursorTimeout: pick[seconds](rng, 0, 1),
		},
	}
	if s.AltDomain != "" && coin() {
		s.Domain, s.AltDomain = s.AltDomain, s.Domain
	}
	for i, pattern := range []string{"*", "z*", "zdb*", "zdbx*", "zapi*"} {
		if coin() {
			s.ServiceTTL[pattern] = seconds(10 * i)
		}
	}
	for n := range 8 {
		s.ServiceTTL[strings.ToLower(pick(rng, serviceNames(zoneID(agent, n))...))] = pick[seconds](rng, 0, 55)
	}
	return s
}

// serviceTTL returns the TTL of a service: that of its name, or else of the longest prefix.
func (s Settings) serviceTTL(name string) int {
	name = strings.ToLower(name)
	if ttl, ok := s.ServiceTTL[name]; ok {
		return int(ttl)
	}
	for n := len(name); n >= 0; n-- {
		if ttl, ok := s.ServiceTTL[name[:n]+"*"]; ok {
			return int(ttl)
		}
	}
	return 0
}

// A Token is the dns token of an agent. The zero value may read everything.
type Token struct {
	Rules   aclmodel.Rules
	Unknown bool // the servers do not know it
}

func (t Token) mayRead(resource, name string) bool {
	return t.Rules.Allow(aclmodel.Permission{Resource: resource, Name: name, Level: aclmodel.Read}, true)
}

// NewRules returns random rules that may hide parts of the zone, but nothing that belongs to other clients.
func (z *Zone) NewRules(rng *rand.Rand) aclmodel.Rules {
	var rules aclmodel.Rules
	add := func(resource, name string, prefix bool, level aclmodel.Level) {
		rules = append(rules, aclmodel.Rule{Resource: resource, Name: name, Prefix: prefix, Level: level})
	}
	maybe := func(resource string, prefix bool, names ...string) {
		for _, name := range names {
			if rng.IntN(2) == 0 {
				add(resource, name, prefix, pick(rng, aclmodel.Read, aclmodel.Write, aclmodel.Deny, aclmodel.Deny))
			}
		}
	}
	add("node", "", true, aclmodel.Read)
	add("service", "", true, aclmodel.Read)
	maybe("node", true, strings.TrimSuffix(z.Nodes[0], "a"))
	maybe("node", false, z.Nodes...)
	maybe("service", true, "zdb")
	maybe("service", false, z.services...)
	return rules
}
