package catalog

import (
	"fmt"

	"tribune/impl/api"
	"tribune/impl/store"
)

// A Writer changes the catalog, and records the changes that end sessions. Its zero value is ready to use.
type Writer struct {
	Affected []string   // nodes that were registered, renamed or named in a deregistration
	Removed  []string   // nodes that were removed, even if a node of that name was then registered
	Failed   []CheckKey // checks that were removed or written as critical, even if they pass by now
}

// CheckKey identifies a check.
type CheckKey struct{ Node, CheckID string }

// FollowSession sets the status of the checks that follow a session (see api.CheckTypeSession): api.HealthPassing
// after its creation, api.HealthCritical after its end.
func (w *Writer) FollowSession(tx *store.Txn, index uint64, s api.Session, status string) error {
	if s.Name == "" {
		return nil
	}
	found, err := all[api.HealthCheck](tx, checks, "session", s.Node, s.Name)
	if err != nil {
		return err
	}
	output := fmt.Sprintf("Session '%s' in force", s.ID)
	if status != api.HealthPassing {
		output = fmt.Sprintf("Session '%s' is invalid", s.ID)
	}
	for _, old := range found {
		if old.Definition.SessionName != s.Name {
			continue // the index ignores case, but names of sessions do not
		}
		c := *old
		c.Status, c.Output = status, output
		if err := w.ensureCheck(tx, index, c); err != nil {
			return err
		}
	}
	return nil
}

// sessionKey returns the key of a check that follows sessions: their node and their name.
func sessionKey(row any) []string {
	if c := row.(*api.HealthCheck); c.Type == api.CheckTypeSession && c.Definition.SessionName != "" {
		return []string{c.Node, c.Definition.SessionName}
	}
	return nil
}
