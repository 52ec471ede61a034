package ui

import (
	"cmp"
	"context"

	"tribune/impl/fsm/overview"
)

// searchResults has the first matches of each main list.
type searchResults struct {
	Problems  list[overview.Problem]
	Instances list[overview.Instance]
	Nodes     list[overview.Node]
	Sessions  list[overview.Session]
	Keys      list[keyRow]

	// Each list has its own selectors, so a filter expression is valid only for some.
	Searched []string
	Skipped  []searchedList
}

type searchedList struct {
	Name, URL string
	Error     *filterError
}

func searchPage(ctx context.Context, v *visit) (view, error) {
	if v.Search == "" {
		return redirect(v.Home()), nil
	}
	const size = 8
	var found searchResults
	var errs [5]error
	found.Problems, errs[0] = fetchList[overview.Problem](ctx, v, problemsPath, nil, size)
	found.Instances, errs[1] = fetchList[overview.Instance](ctx, v, instancesPath, nil, size)
	found.Nodes, errs[2] = fetchList[overview.Node](ctx, v, nodesPath, nil, size)
	found.Sessions, errs[3] = fetchList[overview.Session](ctx, v, sessionsPath, nil, size)
	found.Keys, errs[4] = v.folder(ctx, "", size)
	for i, err := range errs {
		errs[i] = ignoreDenied(err)
	}
	isFilter := found.Problems.isFiltered || found.Instances.isFiltered || found.Nodes.isFiltered ||
		found.Sessions.isFiltered || found.Keys.isFiltered
	isOnlyWords := v.foundAsWords && !isFilter // the errors about a filter would then mislead
	for _, l := range []searchedList{
		{"Problems", v.Home(), found.Problems.FilterError},
		{"Instances", v.Link("instances"), found.Instances.FilterError},
		{"Nodes", v.Link("nodes"), found.Nodes.FilterError},
		{"Keys", v.KeyLink("kv", ""), found.Keys.FilterError},
		{"Sessions", v.Link("sessions"), found.Sessions.FilterError},
	} {
		if l.Error == nil || isOnlyWords {
			found.Searched = append(found.Searched, l.Name)
		} else {
			found.Skipped = append(found.Skipped, l)
		}
	}
	// The page has no live updates, since every write would trigger another search through all keys.
	return view{template: "search", Title: "Search", Static: true, Data: found}, cmp.Or(errs[:]...)
}
