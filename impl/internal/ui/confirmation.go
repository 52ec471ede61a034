package ui

import "net/http"

// A confirmation ties a deletion to the page that described it. The API has no check-and-set for deleting a folder
// or an ACL object, so the UI reads again just before it deletes.
type confirmation struct {
	State    string // a summary of what the page says, which its form sends back
	Outdated bool   // the visitor has confirmed another state
}

// confirmation returns the confirmation of a deletion whose subject is now in the given state.
func (v *visit) confirmation(state string) confirmation {
	submitted := v.request.Method == http.MethodPost
	return confirmation{State: state, Outdated: submitted && v.field("confirmed") != state}
}

func (c confirmation) status() int {
	if c.Outdated {
		return http.StatusConflict
	}
	return http.StatusOK
}
