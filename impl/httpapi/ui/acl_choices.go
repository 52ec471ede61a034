package ui

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"tribune/impl/api"
)

// choiceList has a checkbox for each policy, or each role, that an object can link to.
type choiceList struct {
	Title   string
	Kind    aclKind
	Choices []choice
	Error   error // why only the checked choices are listed
}

type choice struct {
	ID, Name, Description string
	Checked               bool
	Exists                bool   // the API lists it
	Change                change // after a conflict, what saving does to the link
}

// choices lists the objects of a kind: first the linked ones, then those that only the stored version links to.
// Without a conflict, stored equals linked. A link gets its checkbox even if the API does not list its target, since
// saving the form would otherwise remove the link.
func (v *visit) choices(ctx context.Context, title string, kind aclKind, linked, stored []api.ACLLink) choiceList {
	l := choiceList{Title: title, Kind: kind}
	positions := map[string]int{}
	for _, target := range linked {
		if _, isListed := positions[target.ID]; isListed {
			continue
		}
		positions[target.ID] = len(l.Choices)
		l.Choices = append(l.Choices, choice{ID: target.ID, Name: cmp.Or(target.Name, target.ID), Checked: true, Change: adds})
	}
	for _, target := range stored {
		if i, isLinked := positions[target.ID]; isLinked {
			l.Choices[i].Change = keeps
		} else {
			positions[target.ID] = len(l.Choices)
			l.Choices = append(l.Choices, choice{ID: target.ID, Name: cmp.Or(target.Name, target.ID), Change: removes})
		}
	}
	l.Error = v.get(ctx, "/v1/acl/"+kind.Plural(), nil, eachItem(func(target struct{ ID, Name, Description string }) {
		i, isListed := positions[target.ID]
		if !isListed {
			i = len(l.Choices)
			l.Choices = append(l.Choices, choice{ID: target.ID})
		}
		l.Choices[i].Exists = true
		l.Choices[i].Name = target.Name
		l.Choices[i].Description = clip(120, target.Description)
	}))
	return l
}

// chosen returns the links that are checked in the submitted choiceList of a kind.
//
// A checkbox is named KIND:ID. After Back, a browser restores those of one name by their position, and so would check
// another policy if the list has changed. The form of an older agent has the name KIND for all.
func (v *visit) chosen(kind aclKind) []api.ACLLink {
	var linked []api.ACLLink
	for _, name := range slices.Sorted(maps.Keys(v.request.PostForm)) {
		if prefix, _, _ := strings.Cut(name, ":"); prefix != string(kind) {
			continue
		}
		for _, id := range v.request.PostForm[name] {
			linked = append(linked, api.ACLLink{ID: id})
		}
	}
	return linked
}
