package ui

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"tribune/impl/fsm/overview"
)

const (
	problemsPath  = "/v1/health/overview/problems"
	servicesPath  = "/v1/health/overview/services"
	instancesPath = "/v1/health/overview/instances"
	nodesPath     = "/v1/health/overview/nodes"

	rowsPerPage     = overview.PageSize
	problemsPerPage = 40 // a problem takes several lines
)

func problemsPage(ctx context.Context, v *visit) (view, error) {
	l, err := fetchList[overview.Problem](ctx, v, problemsPath, nil, problemsPerPage)
	page := view{template: "problems", Title: "Health", Data: l}
	if l.Total > 0 {
		page.Title = count(l.Total, "problem")
	}
	if v.Search != "" {
		page.SearchScope = "problems"
	}
	return page, err
}

func servicesPage(ctx context.Context, v *visit) (view, error) {
	l, err := fetchList[overview.Service](ctx, v, servicesPath, nil, rowsPerPage)
	return view{template: "services", Title: "Services", SearchScope: "services", Data: l}, err
}

func servicePage(ctx context.Context, v *visit) (view, error) {
	name := v.pathValue("service")
	l, err := fetchList[overview.Instance](ctx, v, instancesPath, url.Values{"service": {name}}, rowsPerPage)
	if err == nil && l.FilterError == nil && l.Instances.Total() == 0 {
		err = v.notFoundError("service", name)
	}
	return view{template: "service", Title: name, SearchScope: "instances", Data: l}, err
}

// instancesPage lists the instances of all services.
func instancesPage(ctx context.Context, v *visit) (view, error) {
	l, err := fetchList[overview.Instance](ctx, v, instancesPath, nil, rowsPerPage)
	return view{template: "instances", Title: "Instances", SearchScope: "instances", Data: l}, err
}

// notFoundError returns the error for an item that the API does not return.
func (v *visit) notFoundError(kind, name string) error {
	if v.Config.ACL {
		return errorf(http.StatusNotFound, "There is no %s %q, or your token may not read it.", kind, name)
	}
	return errorf(http.StatusNotFound, "There is no %s %q.", kind, name)
}

// Dashboard returns the URL of a service's dashboard, or "" if no HTTP or HTTPS URL is configured.
func (v *visit) Dashboard(service string) string {
	// The placeholders may occur in the path or in the query.
	escaped := func(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }
	target := strings.NewReplacer(
		"{{Service.Name}}", escaped(service), "{{Datacenter}}", escaped(v.Datacenter),
		"{{Service.Namespace}}", "default", "{{Service.Partition}}", "default",
	).Replace(v.Config.Dashboard)
	if !isWebURL(target) {
		return ""
	}
	return target
}

func instancePage(ctx context.Context, v *visit) (view, error) {
	id := v.pathValue("id")
	query := url.Values{"service": {v.pathValue("service")}, "node": {v.pathValue("node")}, "id": {id}}
	var found overview.Page[overview.Instance]
	if err := v.get(ctx, instancesPath, query, &found); err != nil {
		return view{}, err
	}
	if len(found.Items) == 0 {
		return view{}, v.notFoundError("instance", id)
	}
	return view{template: "instance", Title: id, Data: found.Items[0]}, nil
}

func nodesPage(ctx context.Context, v *visit) (view, error) {
	l, err := fetchList[overview.Node](ctx, v, nodesPath, nil, rowsPerPage)
	return view{template: "nodes", Title: "Nodes", SearchScope: "nodes", Data: l}, err
}

func nodePage(ctx context.Context, v *visit) (view, error) {
	name := v.pathValue("node")
	query := url.Values{"node": {name}}
	var found overview.Page[overview.Node]
	if err := v.get(ctx, nodesPath, query, &found); err != nil {
		return view{}, err
	}
	if len(found.Items) == 0 {
		return view{}, v.notFoundError("node", name)
	}
	instances, err := fetchList[overview.Instance](ctx, v, instancesPath, query, rowsPerPage)
	if err != nil {
		return view{}, err
	}
	var sessions overview.Page[overview.Session]
	err = ignoreDenied(v.get(ctx, sessionsPath, query, &sessions))
	return view{template: "node", Title: name, SearchScope: "instances", Data: struct {
		Summary   overview.Node
		Instances list[overview.Instance]
		Sessions  overview.Page[overview.Session]
	}{found.Items[0], instances, sessions}}, err
}

// ignoreDenied returns nil for a 403 error, so that a page can omit a part that the visitor may not read.
func ignoreDenied(err error) error {
	if statusOf(err) == http.StatusForbidden {
		return nil
	}
	return err
}
