package api

import (
	"encoding/json"
	"time"
)

// HealthCheckDefinition describes how to run a check, for programs that run the checks registered
// in the catalog (Consul API: Catalog, Register). It has all JSON fields of Consul's Go client,
// plus a few more; unknown fields are dropped.
type HealthCheckDefinition struct {
	HTTP                           string              `json:",omitempty"`
	TLSServerName                  string              `json:",omitempty"`
	TLSSkipVerify                  bool                `json:",omitempty"`
	Header                         map[string][]string `json:",omitempty"`
	Method                         string              `json:",omitempty"`
	Body                           string              `json:",omitempty"`
	DisableRedirects               bool                `json:",omitempty"`
	TCP                            string              `json:",omitempty"`
	TCPUseTLS                      bool                `json:",omitempty"`
	UDP                            string              `json:",omitempty"`
	H2PING                         string              `json:",omitempty"`
	H2PingUseTLS                   bool                `json:",omitempty"`
	GRPC                           string              `json:",omitempty"`
	GRPCUseTLS                     bool                `json:",omitempty"`
	OSService                      string              `json:",omitempty"`
	Interval                       Duration            `json:",omitempty"`
	Timeout                        Duration            `json:",omitempty"`
	DeregisterCriticalServiceAfter Duration            `json:",omitempty"`
	SessionName                    string              `json:",omitempty"` // see CheckTypeSession
}

// CheckTypeSession is the Type of a check that follows the sessions of its node whose name is its
// Definition.SessionName. It turns passing when one is created, and critical when one ends.
const CheckTypeSession = "session"

// Kind returns the Type of a check with this definition, such as "http"; "" if the definition
// does not determine it.
func (d HealthCheckDefinition) Kind() string {
	for _, k := range []struct {
		name string
		set  bool
	}{
		{"http", d.HTTP != ""}, {"tcp", d.TCP != ""}, {"udp", d.UDP != ""}, {"grpc", d.GRPC != ""},
		{"h2ping", d.H2PING != ""}, {"os_service", d.OSService != ""},
	} {
		if k.set {
			return k.name
		}
	}
	return ""
}

// Duration is a time.Duration that is written to JSON as text such as "10s", and read from such text or
// from a number of nanoseconds.
type Duration time.Duration

// MarshalJSON implements json.Marshaler.
func (d Duration) MarshalJSON() ([]byte, error) { return json.Marshal(time.Duration(d).String()) }

// UnmarshalJSON implements json.Unmarshaler.
func (d *Duration) UnmarshalJSON(b []byte) error {
	if json.Unmarshal(b, (*int64)(d)) == nil {
		return nil
	}
	var text string
	if err := json.Unmarshal(b, &text); err != nil || text == "" {
		return err
	}
	parsed, err := time.ParseDuration(text)
	*d = Duration(parsed)
	return err
}

// CriticalTime is the time that a check has been critical without interruption. It is recorded for
// checks whose Definition sets DeregisterCriticalServiceAfter; Lasted advances only for service checks.
type CriticalTime struct {
	Since  uint64        // index at which recording of the critical period began; 0 if none is recorded
	Lasted time.Duration // time spent critical as of the last update, summed over successive leaders
}

// CriticalTimeNote is the leader's update of one check's CriticalTime.
type CriticalTimeNote struct {
	Node         string
	CheckID      string
	CriticalTime CriticalTime `codec:"Spell"` // encoded under its former name, for compatibility
	Over         bool         // DeregisterCriticalServiceAfter has elapsed: deregister the service
}

// CriticalTimeRequest commits CriticalTimeNotes. A note has no effect if the critical period that it
// describes has ended before the request is applied.
type CriticalTimeRequest struct {
	Notes []CriticalTimeNote
}
