package agentmodel

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// serviceSpec is the definition of a service, in the JSON form of the HTTP API.
type serviceSpec struct {
	ID, Name, Address string             `json:",omitzero"`
	Port              int                `json:",omitzero"`
	Tags              []string           `json:",omitzero"`
	Meta              map[string]string  `json:",omitzero"`
	Weights           weights            `json:",omitzero"`
	TaggedAddresses   map[string]address `json:",omitzero"`
	EnableTagOverride bool               `json:",omitzero"`
	Check             *checkSpec         `json:",omitzero"`
	Checks            []checkSpec        `json:",omitzero"`
	placement
}

func (s serviceSpec) id() string { return cmp.Or(s.ID, s.Name) }

func (s serviceSpec) allChecks() []checkSpec {
	if s.Check == nil {
		return s.Checks
	}
	return append([]checkSpec{*s.Check}, s.Checks...)
}

// defaultCheckID returns the default ID of the check at an index of allChecks.
func (s serviceSpec) defaultCheckID(i int) string {
	if len(s.allChecks()) > 1 {
		return fmt.Sprint("service:", s.id(), ":", i+1)
	}
	return "service:" + s.id()
}

func (s serviceSpec) valid() bool {
	for key := range s.Meta {
		if strings.HasPrefix(key, "consul-") || strings.Contains(key, " ") {
			return false
		}
	}
	return s.Name != "" && s.Address != "0.0.0.0" && s.Port <= 65535 && (s.Weights == weights{} || s.Weights.Passing > 0) &&
		!slices.ContainsFunc(s.allChecks(), func(c checkSpec) bool { return !c.valid() })
}

// checkSpec is the definition of a check, in the JSON form of the HTTP API.
type checkSpec struct {
	ID, CheckID, Name, Notes, ServiceID, Status string `json:",omitzero"`
	TTL, Interval, Timeout                      string `json:",omitzero"`
	AliasNode, AliasService                     string `json:",omitzero"`
	DeregisterCriticalServiceAfter              string `json:",omitzero"`

	HTTP, TCP, UDP, GRPC, H2PING string              `json:",omitzero"`
	Args                         []string            `json:",omitzero"`
	Method, Body, TLSServerName  string              `json:",omitzero"`
	Header                       map[string][]string `json:",omitzero"`
	H2PingUseTLS                 *bool               `json:",omitzero"`

	TCPUseTLS, GRPCUseTLS, TLSSkipVerify, DisableRedirects                             bool `json:",omitzero"`
	SuccessBeforePassing, FailuresBeforeWarning, FailuresBeforeCritical, OutputMaxSize int  `json:",omitzero"`
}

func (c checkSpec) id() string { return cmp.Or(c.ID, c.Name) }

// kind returns the type of the check.
func (c checkSpec) kind() string {
	for _, k := range []struct{ name, target string }{
		{"ttl", c.TTL}, {"http", c.HTTP}, {"tcp", c.TCP}, {"udp", c.UDP}, {"grpc", c.GRPC}, {"h2ping", c.H2PING},
		{"script", strings.Join(c.Args, "")}, {"alias", c.AliasService},
	} {
		if k.target != "" {
			return k.name
		}
	}
	return maintenance
}

func (c checkSpec) valid() bool {
	return c.kind() != maintenance && (c.Status == "" || isStatus(c.Status))
}

func isStatus(s string) bool { return s == passing || s == warning || s == critical }

// file is the part of a configuration that defines services and checks.
type file struct {
	Services []serviceSpec `json:",omitzero"`
	Checks   []checkSpec   `json:",omitzero"`
}

// withOwnCheckIDs returns the file as the agent understands it. Of checks with one ID and several owners, the last keeps it. Any
// other gets its default ID or, if that is taken, its owner's first free number. A check of the node has "node:" before its ID.
func (f file) withOwnCheckIDs() file {
	type claim struct {
		id                    *string
		owner, fallback, stem string
	}
	var claims []claim
	f.Services, f.Checks = slices.Clone(f.Services), slices.Clone(f.Checks)
	for i := range f.Services {
		s := &f.Services[i]
		s.Check, s.Checks = nil, slices.Clone(s.allChecks())
		for j := range s.Checks {
			c := &s.Checks[j]
			c.CheckID = cmp.Or(c.CheckID, s.defaultCheckID(j))
			claims = append(claims, claim{&c.CheckID, keyOf(s.id()), s.defaultCheckID(j), "service:" + s.id()})
		}
	}
	for i := range f.Checks {
		c := &f.Checks[i]
		c.ID = c.id()
		stem := "service:" + c.ServiceID
		if c.ServiceID == "" {
			stem = renamedNodeCheck + c.ID
		}
		claims = append(claims, claim{&c.ID, keyOf(c.ServiceID), stem, stem})
	}
	owners := map[string]string{}
	for _, c := range claims {
		owners[keyOf(*c.id)] = c.owner
	}
	isTaken := func(id string) bool {
		_, found := owners[keyOf(id)]
		return found
	}
	for _, c := range claims {
		if owners[keyOf(*c.id)] == c.owner {
			continue
		}
		*c.id = c.fallback
		for n := 1; isTaken(*c.id); n++ {
			*c.id = fmt.Sprint(c.stem, ":", n)
		}
		owners[keyOf(*c.id)] = c.owner
	}
	return f
}

// Files write the fields of the API in snake case.
var (
	jsonKey   = regexp.MustCompile(`"\w+":`)
	wordStart = regexp.MustCompile(`([a-z])([A-Z])|([A-Z])([A-Z][a-z])`)
)

func (f file) text() []byte {
	return jsonKey.ReplaceAllFunc(marshal(f), func(key []byte) []byte {
		return bytes.ToLower(wordStart.ReplaceAll(key, []byte("$1${3}_$2$4")))
	})
}

// parseFile is the inverse of file.text.
func parseFile(text string) (f file, err error) {
	err = json.Unmarshal([]byte(jsonKey.ReplaceAllStringFunc(cmp.Or(text, "{}"), func(key string) string {
		if strings.Contains(key, "_ipv") { // the name of a tagged address
			return key
		}
		return strings.ReplaceAll(key, "_", "")
	})), &f)
	return f, err
}

func marshal[T file | serviceSpec | checkSpec | result | Registry](v T) []byte {
	text, _ := json.Marshal(v) // all values are plain data
	return text
}
