package ui

import (
	"net/http"
	"strings"
)

// A confirmation ties a deletion to the page that described it. The API has no check-and-set for deleting a folder
// or an ACL object, so the UI reads again just before it deletes.
type confirmation struct {
	State    string   // a summary of what the page says, which its form sends back
	Outdated bool     // the visitor has confirmed another state
	Changes  []string // if Outdated, a sentence for each fact that differs
}

// A fact is a part of the state that the visitor confirms.
type fact struct {
	value   string // without spaces
	changed string // the sentence for another value, in which OLD and NEW stand for the values
}

// confirmation returns the confirmation of a deletion whose subject now has the given facts.
func (v *visit) confirmation(facts ...fact) confirmation {
	var values []string
	for _, f := range facts {
		values = append(values, f.value)
	}
	c := confirmation{State: strings.Join(values, " ")}
	c.Outdated = v.request.Method == http.MethodPost && v.field("confirmed") != c.State

	confirmed := strings.SplitN(v.field("confirmed"), " ", len(facts)+1)
	if len(confirmed) != len(facts) { // nothing was submitted, or the form of another release
		return c
	}
	for i, f := range facts {
		if confirmed[i] != f.value {
			c.Changes = append(c.Changes, strings.NewReplacer("OLD", confirmed[i], "NEW", f.value).Replace(f.changed))
		}
	}
	return c
}

func (c confirmation) status() int {
	if c.Outdated {
		return http.StatusConflict
	}
	return http.StatusOK
}
