// Package ui is the agent's web interface: HTML rendered on the server, and a small script that
// keeps an open page current.
//
// The UI is a client of the HTTP API. It calls the API's handler in the same process, with the
// visitor's address and token, and has no other access to the agent. Whatever restricts the API
// therefore restricts the UI.
//
// A page is a function that reads from the API and returns a view. The reads are recorded, so that
// live updates can repeat them as blocking queries. A page with a read that cannot block is polled.
//
// The API writes a long list in chunks, and a page must not need much more memory than that. So it decodes such a
// list item by item (see decodeFunc), and keeps only what it shows.
//
// Pages work without JavaScript. No link changes anything, and neither does a form of another site.
// "make browser" tests the UI in Chromium. Saving and conflicts were also tried in Firefox 157, and in no other browser.
package ui

import (
	"cmp"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"html/template"
	"log/slog"
	"net/http"
	"strings"
	"sync"
)

//go:embed templates assets
var files embed.FS

// templates are parsed on first use, since they take 400 kB and most agents never get a visitor.
// They hold no agent state, so all agents in a process can share them.
var templates = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(templateFuncs()).ParseFS(files, "templates/*.html"))
})

// Config holds the dependencies and settings of the UI.
type Config struct {
	API    http.Handler // the HTTP API with all its restrictions
	Logger *slog.Logger

	Path         string // URL path of the UI, with a slash at both ends
	Datacenter   string // the agent's own datacenter
	Node         string
	Version      string
	Revision     string // the commit; empty if it is unknown
	ACL          bool   // access control is enabled
	MaxValueSize int    // size limit of a KV value, in bytes
	Dashboard    string // URL of a service's dashboard, with {{Service.Name}} and {{Datacenter}}
}

const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; " +
	"connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// Handler serves the UI.
type Handler struct {
	config      Config
	mux         *http.ServeMux
	streams     streams
	submissions submissions
	creations   creations
}

// New returns the handler of the UI. The caller must put a check of the origin of POST requests in front of it,
// as package access has.
func New(c Config) *Handler {
	h := &Handler{config: c, mux: http.NewServeMux(), streams: streams{open: map[*openStream]bool{}}}
	h.mux.Handle("GET /{$}", h.redirectTo(""))
	for _, r := range h.routes() {
		method, path, _ := strings.Cut(r.pattern, " ")
		h.mux.Handle(method+" "+c.Path+path, r.handler)
	}
	return h
}

// Serves reports whether a path belongs to the UI.
func (h *Handler) Serves(path string) bool {
	return path == "/" || strings.HasPrefix(path+"/", h.config.Path)
}

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Content-Security-Policy", contentSecurityPolicy)
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Referrer-Policy", "same-origin")
	header.Set("Cache-Control", "no-store")
	// A CORS header configured for the API must not let other origins read a signed-in page.
	header.Del("Access-Control-Allow-Origin")
	h.mux.ServeHTTP(w, r)
}

type route struct {
	pattern string // relative to Config.Path
	handler http.Handler
}

func (h *Handler) routes() []route {
	routes := []route{
		{"GET ui.css", h.separatePorts(asset("ui.css"))},
		{"GET ui.js", asset("ui.js")},
		{"GET icon.svg", asset("icon.svg")},

		{"GET {$}", h.redirectTo("")},
		{"GET {dc}/{$}", h.page("Health", problemsPage)},
		{"GET {dc}/search", h.page("", searchPage)},
		{"GET {dc}/services", h.page("Services", servicesPage)},
		{"GET {dc}/services/{service}", h.page("Services", servicePage)},
		{"GET {dc}/services/{service}/instances/{node}/{id}", h.page("Services", instancePage)},
		{"GET {dc}/instances", h.page("Services", instancesPage)},
		{"GET {dc}/nodes", h.page("Nodes", nodesPage)},
		{"GET {dc}/nodes/{node}", h.page("Nodes", nodePage)},
		{"GET {dc}/kv/{key...}", h.page("Keys", folderPage)},
		{"GET {dc}/key/{key...}", h.page("Keys", keyPage)},
		{"GET {dc}/raw/{key...}", h.page("Keys", downloadKey)},
		{"GET {dc}/edit/{key...}", h.editor("Keys", editPage)},
		{"GET {dc}/create/{key...}", h.editor("Keys", createPage)},
		{"GET {dc}/delete-folder/{key...}", h.page("Keys", deleteFolderPage)},
		{"GET {dc}/sessions", h.page("Sessions", sessionsPage)},
		{"GET {dc}/sessions/{id}", h.page("Sessions", sessionPage)},
		{"GET {dc}/queries", h.page("Queries", queriesPage)},
		{"GET {dc}/events", h.page("Events", eventsPage)},
		{"GET {dc}/cluster", h.page("Cluster", clusterPage)},
		{"GET {dc}/network", h.page("Network", networkPage)},
		{"GET {dc}/network/{node}", h.page("Network", networkPage)},
		{"GET {dc}/acls/self", h.page("Access", ownTokenPage)},
		{"GET {dc}/acls/tokens", h.page("Access", tokensPage)},
		{"GET {dc}/acls/tokens/{id}", h.page("Access", tokenPage)},
		{"GET {dc}/acls/policies", h.page("Access", accessList("Policies", "policies", policyListing()))},
		{"GET {dc}/acls/policies/{id}", h.page("Access", policyPage)},
		{"GET {dc}/acls/roles", h.page("Access", accessList("Roles", "roles", roleListing()))},
		{"GET {dc}/acls/roles/{id}", h.page("Access", rolePage)},
		{"GET {dc}/acls/auth-methods", h.page("Access", accessList("Auth methods", "auth-methods", methodListing()))},
		{"GET {dc}/acls/auth-methods/{name}", h.page("Access", methodPage)},
		{"GET {dc}/sign-in", h.page("", signInPage)},
		{"GET {dc}/", h.page("", unknownPage)},

		{"POST {dc}/edit/{key...}", h.form("Keys", saveKey)},
		{"POST {dc}/create/{key...}", h.form("Keys", createKey)},
		{"POST {dc}/delete/{key...}", h.form("Keys", deleteKey)},
		{"POST {dc}/delete-folder/{key...}", h.form("Keys", deleteFolder)},
		{"POST {dc}/sessions/{id}/end", h.form("Sessions", endSession)},
		{"POST {dc}/sign-in", h.form("", h.signIn)},
		{"POST {dc}/sign-out", h.form("", h.signOut)},

		// A browser may load the URL of a refused form again with a GET. These forms have no page of their own.
		{"GET {dc}/delete/{key...}", h.page("Keys", redirectToKey)},
		{"GET {dc}/sessions/{id}/end", h.redirectTo("sessions")},
		{"GET {dc}/sign-out", h.redirectTo("")},

		// Redirects for bookmarked URLs of Consul's UI. folderPage redirects the URLs of keys.
		{"GET settings", h.redirectTo("")},
		{"GET {dc}/acls", h.redirectTo("acls/tokens")},
		{"GET {dc}/acls/auth-methods/{name}/", h.redirectTo("acls/auth-methods/{name}")},
		{"GET {dc}/overview/", h.redirectTo("cluster")},
		{"GET {dc}/services/{service}/", h.redirectTo("services/{service}")},
		{"GET {dc}/services/{service}/instances/{node}/{id}/",
			h.redirectTo("services/{service}/instances/{node}/{id}")},
		{"GET {dc}/nodes/{node}/", h.redirectTo("nodes/{node}")},
		{"GET {dc}/nodes/{node}/round-trip-time", h.redirectTo("network/{node}")},
	}
	for _, kind := range []aclKind{policyKind, roleKind, tokenKind} {
		list := "{dc}/acls/" + kind.Plural()
		routes = append(routes, []route{
			{"GET " + list + "/create", h.editor("Access", ownDatacenterOnly(kind.createPage))},
			{"GET " + list + "/{id}/edit", h.editor("Access", ownDatacenterOnly(kind.editPage))},
			{"GET " + list + "/{id}/delete", h.page("Access", ownDatacenterOnly(kind.deletePage))},
			{"POST " + list + "/create", h.form("Access", ownDatacenterOnly(kind.create))},
			{"POST " + list + "/{id}/edit", h.form("Access", ownDatacenterOnly(kind.save))},
			{"POST " + list + "/{id}/delete", h.form("Access", ownDatacenterOnly(kind.delete))},
		}...)
	}
	return routes
}

// redirectTo redirects to a path in the datacenter, whose wildcards are filled in from the request.
func (h *Handler) redirectTo(pattern string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		segments := strings.Split(pattern, "/")
		for i, s := range segments {
			if name := strings.Trim(s, "{}"); name != s {
				segments[i] = escapeSegment(unmark(r.PathValue(name)))
			}
		}
		http.Redirect(w, r, h.links(r).Home()+strings.Join(segments, "/"), http.StatusFound)
	}
}

func (h *Handler) links(r *http.Request) links {
	return links{Root: h.config.Path, Datacenter: cmp.Or(r.PathValue("dc"), h.config.Datacenter)}
}

// asset serves an embedded file, which browsers cache and revalidate by its ETag.
func asset(name string) http.HandlerFunc {
	name = "assets/" + name
	content, err := files.ReadFile(name)
	if err != nil {
		panic(err)
	}
	sum := sha256.Sum256(content)
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "private, no-cache") // a proxy must not keep the cookies of separatePorts
		w.Header().Set("ETag", `"`+hex.EncodeToString(sum[:8])+`"`)
		http.ServeFileFS(w, r, files, name)
	}
}
