package ui

import (
	"cmp"
	"context"

	"tribune/impl/api"
)

// choiceList has a checkbox for each policy, or each role, that an object can link to.
type choiceList struct {
	Title   string
	Kind    aclKind // also the name of the form's field
	Choices []choice
	Error   error // why only the checked choices are listed
}

type choice struct {
	ID, Name, Description string
	Checked               bool
}

// choices lists the objects of a kind, the linked ones first. A link gets its checkbox even if the API does not
// list its target, since saving the form would otherwise remove the link.
func (v *visit) choices(ctx context.Context, title string, kind aclKind, linked []api.ACLLink) choiceList {
	l := choiceList{Title: title, Kind: kind}
	positions := map[string]int{}
	for i, target := range linked {
		positions[target.ID] = i
		l.Choices = append(l.Choices, choice{ID: target.ID, Name: cmp.Or(target.Name, target.ID), Checked: true})
	}
	l.Error = v.get(ctx, "/v1/acl/"+kind.Plural(), nil, eachItem(func(c choice) {
		c.Description = clip(120, c.Description)
		if i, isLinked := positions[c.ID]; isLinked {
			c.Checked = true
			l.Choices[i] = c
		} else {
			l.Choices = append(l.Choices, c)
		}
	}))
	return l
}

// chosen returns the links that are checked in the submitted choiceList of a kind.
func (v *visit) chosen(kind aclKind) []api.ACLLink {
	var linked []api.ACLLink
	for _, id := range v.request.PostForm[string(kind)] {
		linked = append(linked, api.ACLLink{ID: id})
	}
	return linked
}
