package local

import (
	"cmp"
	"encoding/json"
	"time"

	"tribune/impl/api"
	"tribune/impl/api/definition"
)

// Consul's agent keeps its files in the same directories, in another format; see readAll for their names. This
// agent reads both formats, so that it can take over Consul's data. It writes its own format when a
// registration changes.

// record is the content of a file.
type record interface{ id() string }

// storedService is the file of a service: a definition, or Consul's
//
//	{"Token": "", "Service": {"ID": "web-1", "Service": "web", ...}, "Source": "remote"}
type storedService struct{ api.ServiceDefinition }

func (s *storedService) id() string { return s.ID }

// UnmarshalJSON implements json.Unmarshaler.
func (s *storedService) UnmarshalJSON(b []byte) error {
	var consul struct {
		Token   string
		Service json.RawMessage
	}
	if err := json.Unmarshal(b, &consul); err != nil {
		return err
	}
	if consul.Service == nil {
		return json.Unmarshal(b, &s.ServiceDefinition)
	}
	var instance struct {
		api.ServiceDefinition
		Service string // the name
	}
	if err := json.Unmarshal(consul.Service, &instance); err != nil {
		return err
	}
	s.ServiceDefinition = instance.ServiceDefinition
	s.Name, s.Token = instance.Service, consul.Token
	return nil
}

// storedCheck is the file of a check: a definition, or Consul's
//
//	{"Check": {"CheckID": "up", "ServiceID": "web-1", ...},
//	 "ChkType": {"HTTP": ..., "Interval": 10000000000, ...}, "Token": "", "Source": "remote"}
//
// ChkType defines how to run the check. It may lack a name, and is null for a maintenance check.
type storedCheck struct {
	api.CheckDefinition
	byConsul bool
}

func (s *storedCheck) id() string { return s.CheckID }

// UnmarshalJSON implements json.Unmarshaler.
func (s *storedCheck) UnmarshalJSON(b []byte) error {
	var consul struct {
		Token   string
		Check   api.HealthCheck
		ChkType struct {
			api.CheckDefinition
			DockerContainerID string
		}
	}
	if err := json.Unmarshal(b, &consul); err != nil {
		return err
	}
	if consul.Check.CheckID == "" {
		return json.Unmarshal(b, &s.CheckDefinition)
	}
	s.byConsul = true
	s.CheckDefinition = consul.ChkType.CheckDefinition
	s.CheckID = cmp.Or(s.CheckID, consul.Check.CheckID)
	s.Name = cmp.Or(s.Name, consul.Check.Name)
	s.Notes = cmp.Or(s.Notes, consul.Check.Notes)
	s.ServiceID, s.Token = consul.Check.ServiceID, consul.Token
	if s.H2PING == "" {
		s.H2PingUseTLS = nil // Consul writes false for the other check types
	}
	if consul.ChkType.DockerContainerID != "" {
		s.ScriptArgs = definition.InContainer(consul.ChkType.DockerContainerID, s.ScriptArgs)
	}
	return nil
}

// ttlResult is the result of a TTL check with its expiry. It is saved so that a restart before
// the expiry can restore the check's status.
type ttlResult struct {
	ID     string
	Status string
	Output string
	Until  time.Time
	// ServiceID names the owner of the check, "" for the node. It is nil in the files of Consul and of releases up to 0.14.0.
	ServiceID *string
}

func (r *ttlResult) id() string { return r.ID }

// UnmarshalJSON implements json.Unmarshaler. Consul names the check in CheckID, and its
// Expires is in seconds since 1970.
func (r *ttlResult) UnmarshalJSON(b []byte) error {
	var stored struct {
		ID, CheckID, Status, Output string
		Until                       time.Time
		Expires                     int64
		ServiceID                   *string
	}
	if err := json.Unmarshal(b, &stored); err != nil {
		return err
	}
	*r = ttlResult{
		ID: cmp.Or(stored.ID, stored.CheckID), Status: stored.Status, Output: stored.Output, Until: stored.Until,
		ServiceID: stored.ServiceID,
	}
	if stored.Expires != 0 {
		r.Until = time.Unix(stored.Expires, 0)
	}
	return nil
}
