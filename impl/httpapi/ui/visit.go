package ui

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"tribune/impl/acl"
	"tribune/impl/api"
)

// loadTimeout limits the total time of the API calls that load a page or handle a form.
const loadTimeout = 30 * time.Second

// A pageFunc loads a page or handles a form.
type pageFunc func(context.Context, *visit) (view, error)

// view is the result of a pageFunc.
type view struct {
	template    string
	Title       string
	Data        any    // for the template
	SearchScope string // what the search box filters on this page, such as "nodes"; empty: everything
	Static      bool   // disables live updates, for example because they would overwrite a form
	Refused     bool   // it is the response to a form that has failed
	Editor      bool   // it has a draft, which leaving the page must not lose
	status      int    // 0: OK

	cookies []*http.Cookie
	handler http.Handler // if set, it responds in place of a template

	// isOutdated, if set, reports whether the result of a form may no longer be shown for a double click.
	isOutdated func(context.Context, *visit) bool
}

func redirect(target string) view {
	return view{handler: http.RedirectHandler(target, http.StatusSeeOther)}
}

// visit holds the state for loading and rendering a page once. Its exported fields and methods are for the templates.
type visit struct {
	links
	Config      *Config
	Section     string // current entry of the main menu
	Search      string // content of the search box
	FormToken   string
	Datacenters []string
	NoLeader    bool

	request      *http.Request
	api          client
	creations    *creations
	watches      []call // blocking queries that return when the page is outdated
	needsPolling bool   // the page has a part that no blocking query covers

	foundAsWords bool                      // a list for which the search is no valid filter has matched it as words
	relevance    func(api.HealthCheck) int // see relevanceToSearch; compiled on first use
}

// load runs a pageFunc. An error becomes a view too.
func (h *Handler) load(r *http.Request, section, formToken string, f pageFunc) (*visit, view) {
	ctx, cancel := context.WithTimeout(r.Context(), loadTimeout)
	defer cancel()
	v := &visit{
		links: h.links(r), Config: &h.config, Section: section, FormToken: formToken,
		Search: strings.TrimSpace(r.URL.Query().Get("filter")), request: r, creations: &h.creations,
	}
	v.api = client{handler: h.config.API, visitor: r, datacenter: h.config.Datacenter, token: secretOf(r)}
	if err := v.findServers(ctx); err != nil {
		v.Datacenter = h.config.Datacenter // for the links of the error's page
		return v, v.errorView(err)
	}
	page, err := f(ctx, v)
	if err != nil {
		page = v.errorView(err)
	}
	return v, page
}

// findServers points v.api at the page's datacenter, and finds out whether that has reachable servers and a
// leader. It fails only if the datacenter is unknown.
func (v *visit) findServers(ctx context.Context) error {
	// The agent's own servers come first, since the requests for other datacenters pass through them.
	v.NoLeader, v.api.unreachable = v.api.leaderless(ctx)

	// If the datacenters cannot be listed, the page is still shown, without the datacenter menu.
	_, _ = v.api.do(ctx, call{method: http.MethodGet, path: "/v1/catalog/datacenters"}, &v.Datacenters)
	slices.Sort(v.Datacenters)
	if v.Local() {
		return nil
	}
	if v.Datacenters != nil && !slices.Contains(v.Datacenters, v.Datacenter) {
		return errorf(http.StatusNotFound, "Datacenter %q is unknown to this agent.", v.Datacenter)
	}
	v.api.datacenter = v.Datacenter
	v.NoLeader, v.api.unreachable = v.api.leaderless(ctx)
	return nil
}

// errorView returns the view of an error.
func (v *visit) errorView(err error) view {
	// The API denies the request for a token that does not exist.
	if id := v.pathValue("id"); id != "" && isMissing(err) && statusOf(err) == http.StatusForbidden {
		err = errorf(http.StatusNotFound, "There is no token %q. It may have expired or been deleted.", id)
	}
	status := statusOf(err)
	title := "The request failed"
	switch status {
	case http.StatusNotFound:
		title = "Not found"
	case http.StatusForbidden:
		title = "Not allowed"
	}
	return view{
		template: "error", Title: title, status: status,
		// Repeating a denied request would only fill the log.
		Static: status == http.StatusForbidden || len(v.watches) == 0 && !v.needsPolling,
		Data:   err,
	}
}

// Denied reports whether signing in might prevent an error.
func (v *visit) Denied(err error) bool { return v.Config.ACL && statusOf(err) == http.StatusForbidden }

// Explain returns the text of an error, with its likely cause where the API's words do not tell.
func (v *visit) Explain(err error) string {
	if v.SignedIn() && err.Error() == acl.TextNotFound {
		return "The token with which you signed in has expired or was deleted (" + acl.TextNotFound + ")."
	}
	return err.Error()
}

func unknownPage(context.Context, *visit) (view, error) {
	return view{}, errorf(http.StatusNotFound, "There is no such page.")
}

// get reads from the API, and records how live updates detect a change: by a blocking query or by polling.
func (v *visit) get(ctx context.Context, path string, query url.Values, out any) error {
	return v.read(ctx, call{method: http.MethodGet, path: path, query: query}, out)
}

// getFromAgent is like get, for what the agent knows even while it reaches no server.
func (v *visit) getFromAgent(ctx context.Context, path string, out any) error {
	return v.read(ctx, call{method: http.MethodGet, path: path, agentOnly: true}, out)
}

// read is like get, but takes a call.
func (v *visit) read(ctx context.Context, c call, out any) error {
	if v.NoLeader { // use stale reads, so that the UI keeps working during an outage
		c = c.with("stale", "")
	}
	index, err := v.api.do(ctx, c, out)
	if err != nil && strings.Contains(err.Error(), "rpc error: Unimplemented") {
		err = errorf(http.StatusNotImplemented, "This page needs newer servers: upgrade those of %s (%v).", v.Datacenter, err)
	}
	switch status := statusOf(err); {
	case status == http.StatusTooManyRequests || status >= http.StatusInternalServerError:
		v.needsPolling = true
	case index != "" && (err == nil || status == http.StatusNotFound):
		v.watches = append(v.watches, c.with("index", index))
	case err == nil:
		v.needsPolling = true
	}
	return err
}

// pathValue returns the decoded value of a wildcard in the route's pattern.
func (v *visit) pathValue(wildcard string) string { return unmark(v.request.PathValue(wildcard)) }

// Local reports whether the page is about the agent's own datacenter.
func (v *visit) Local() bool { return v.Datacenter == v.Config.Datacenter }

// NoServer reports whether the agent reaches no server of the datacenter.
func (v *visit) NoServer() bool { return statusOf(v.api.unreachable) >= http.StatusInternalServerError }

// Outage reports whether the datacenter has no leader, or no reachable server.
func (v *visit) Outage() bool { return v.NoLeader || v.NoServer() }

// SignedIn reports whether the visitor has signed in. A token in a request header does not count.
func (v *visit) SignedIn() bool { return v.api.token != "" }

// Path returns the escaped path of the page's URL.
func (v *visit) Path() string { return v.request.URL.EscapedPath() }

// ReturnURL returns the URL to come back to after signing in.
func (v *visit) ReturnURL() string {
	if v.Section == "" {
		return v.Home()
	}
	return v.request.URL.RequestURI()
}

// link is an entry of a menu.
type link struct {
	Text, URL string
	Current   bool
}

// Navigation returns the main menu.
func (v *visit) Navigation() []link {
	sections := [][2]string{
		{"Health", ""}, {"Services", "services"}, {"Nodes", "nodes"}, {"Keys", "kv/"}, {"Sessions", "sessions"},
		{"Queries", "queries"}, {"Events", "events"}, {"Cluster", "cluster"}, {"Network", "network"},
	}
	if v.Config.ACL {
		sections = append(sections, [2]string{"Access", "acls/self"})
	}
	var menu []link
	for _, s := range sections {
		menu = append(menu, link{s[0], v.Home() + s[1], s[0] == v.Section})
	}
	return menu
}

// SectionURL returns the URL of the current section in another datacenter.
func (v *visit) SectionURL(datacenter string) string {
	home := links{v.Root, datacenter}.Home()
	for _, l := range v.Navigation() {
		if l.Current {
			return home + strings.TrimPrefix(l.URL, v.Home())
		}
	}
	return home
}
