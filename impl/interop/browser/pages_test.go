package browser

import (
	_ "embed"
	"encoding/json"
	"flag"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/accessibility"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
)

//go:embed testdata/audit.js
var auditScript string

// auditAccessibility checks the page at three widths, one of them with the dark colour scheme. The middle one
// is about the narrowest at which tables have columns.
func (b *tab) auditAccessibility(name string) {
	b.t.Helper()
	for _, screen := range []struct {
		width  int64
		scheme string
	}{{360, "light"}, {980, "dark"}, {1280, "light"}} {
		b.do(chromedp.EmulateViewport(screen.width, 480))
		b.must(chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
			Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: screen.scheme}},
		}))
		for _, violation := range evaluate[[]string](b, auditScript) {
			b.t.Errorf("accessibility audit of page %s at %+v: %s", name, screen, violation)
		}
		if flag.Lookup("test.artifacts").Value.String() == "true" {
			png, err := chromedp.Run(b.ctx, chromedp.FullScreenshot(100))
			b.must(png, err)
			b.must(nil, os.WriteFile(filepath.Join(b.t.ArtifactDir(), fmt.Sprintf("%s-%d.png", name, screen.width)), png, 0o644))
		}
	}
	tree, err := chromedp.Call(b.ctx, accessibility.GetFullAXTree, accessibility.GetFullAXTreeParams{})
	b.must(tree, err)
	roles := []string{"link", "button", "textbox", "searchbox", "combobox", "heading", "image",
		"columnheader", "navigation"}
	for _, n := range tree.Nodes {
		if n.Ignored || n.Role == nil || !slices.Contains(roles, strings.Trim(string(n.Role.Value), `"`)) {
			continue
		}
		if n.Name == nil || string(n.Name.Value) == `""` {
			b.t.Errorf("page %s: element with role %s has no accessible name, want one", name, n.Role.Value)
		}
	}
}

// populate gives the pages of TestPages something to show.
func populate(a *agent) {
	services := []string{"web", "api", "billing", "search", "mailer"}
	for node := 1; node <= 8; node++ {
		a.register(node, services[node%5], "passing", "200 OK")
		a.register(node, services[node%2], "passing", "200 OK")
		a.call("PUT", "/v1/coordinate/update", fmt.Sprintf(`{"Node": "app-%d",
			"Coord": {"Vec": [%g, %g, 0, 0, 0, 0, 0, 0], "Error": 0.1, "Height": 0.0001}}`,
			node, float64(node%3)/1000, float64(node)/4000))
	}
	a.register(2, "billing", "critical", "503 Service Unavailable: database connection pool exhausted")
	a.register(4, "web", "warning", "429 Too Many Requests")
	a.call("PUT", "/v1/catalog/register", `{"Node": "app-4", "SkipNodeUpdate": true,
		"Check": {"Name": "Disk space", "Status": "critical", "Output": "/var is 100% full"}}`)
	a.call("PUT", "/v1/kv/config/web.json?flags=42", "{\n  \"workers\": 8,\n  \"timeout\": \"30s\"\n}\n")
	a.call("PUT", "/v1/kv/config/logo.png", "\x89PNG\r\n\x1a\n"+strings.Repeat("\x00\x00\x00\rIHDR", 9))
	a.call("PUT", "/v1/kv/config/billing/currency", "EUR")
	session := a.create("/v1/session/create", `{"Name": "scheduler", "TTL": "1h"}`)
	a.call("PUT", "/v1/kv/locks/web?acquire="+session.ID, "app-1")
	a.call("POST", "/v1/query", `{"Name": "near-web", "Service": {"Service": "web", "Tags": ["v2"], "Failover": {"NearestN": 2}}}`)
	a.call("POST", "/v1/query", `{"Name": "any-", "Template": {"Type": "name_prefix_match"}, "Service": {"Service": "${name.suffix}"}}`)
	a.call("PUT", "/v1/event/fire/deploy", "web 2.4.1")
	a.await("/v1/coordinate/nodes", "app-8")
}

// pageCase is a page and the texts that it must show.
type pageCase struct {
	name, path string
	texts      []string
}

func (a *agent) checkPages(b *tab, pages []pageCase) {
	a.t.Helper()
	for _, s := range pages {
		b.do(a.page(s.path))
		b.await("main", s.texts...)
		b.auditAccessibility(s.name)
	}
}

func TestPages(t *testing.T) {
	a := startAgent(t, longServer, serverConfig)
	b := newTab(t, a.url)
	b.tolerated = []string{"/services/absent"}
	a.checkPages(b, []pageCase{{"healthy", "", []string{"Everything is passing"}}})
	populateLong(a)
	populate(a)
	a.checkPages(b, []pageCase{
		{"problems", "", []string{"4 problems", "Node app-4", "100% full", "mailer down", "429"}},
		{"services", "services", []string{"billing", "1 critical", "api"}},
		{"service", "services/web", []string{"app-4", "10.0.1.4:8080", "100% full"}},
		{"instance", "services/web/instances/app-4/web", []string{"Disk space", "/ready · every 10s", "runbook"}},
		{"instances", "instances?filter=rack=r4", []string{"app-4", "100% full", "1–2 of 2"}},
		{"nodes", "nodes", []string{"app-4", "app-1", "server-1"}},
		{"node", "nodes/" + longServer, []string{"Agent alive", "consul", "scheduler"}},
		{"folder", "kv/config/", []string{"billing/", "logo.png", "web.json"}},
		{"key", "key/locks/web", []string{"locked by", "app-1", "scheduler"}},
		{"binary", "key/config/logo.png", []string{"80 bytes", "89 50 4e 47"}},
		{"create", "create/config/", []string{"New key"}},
		{"sessions", "sessions", []string{"scheduler", "locks/web for"}},
		{"queries", "queries?try=any-billing", []string{"1 instance of billing", "app-7", "near-web"}},
		{"events", "events", []string{"deploy", "web 2.4.1"}},
		{"cluster", "cluster", []string{"server-1", "leader", "Autopilot", "alive"}},
		{"network", "network/app-1", []string{"from app-1", "app-4", "0.95 ms"}},
		{"search", "search?filter=billing", []string{"Problems", "Instances", "config/billing/currency"}},
		{"filter", "services?filter=Service.Prot==1", []string{"not valid", "Service.Port"}},
		{"words", "search?filter=Node.Meta.rack+=+%22r1%22", []string{"Nothing matches", "read as words"}},
		{"long-service", "services/" + longService, []string{longInstance, longNode, longTag, longOutput}},
		{"long-instance", "services/" + longService + "/instances/" + longNode + "/" + longInstance, []string{longTag}},
		{"long-node", "nodes/" + longNode, []string{longOutput, longTag, longKey}},
		{"long-key", "key/" + longKey, []string{longOutput, longInstance}},
		{"long-search", "search?filter=checkout", []string{longOutput, longTag, longKey}},
		{"delete-folder", "delete-folder/" + longFolder, []string{"1 key", "1 is locked"}},
		{"missing", "services/absent", []string{`no service "absent"`}},
	})
}

// publicKey is a JSON string with a key for auth methods.
const publicKey = `"-----BEGIN PUBLIC KEY-----\nMCowBQYDK2VwAyEAGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE=\n-----END PUBLIC KEY-----"`

func TestAccessControlPages(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig+aclConfig)
	policy := a.create("/v1/acl/policy", `{"Name": "config", "Description": "Changes the configuration",
		"Rules": "key_prefix \"config/\" {\n  policy = \"write\"\n}\nkey \"config/root\" {\n  policy = \"deny\"\n}"}`)
	role := a.create("/v1/acl/role", `{"Name": "deployer", "Policies": [{"Name": "config"}],
		"ServiceIdentities": [{"ServiceName": "web"}]}`)
	token := a.create("/v1/acl/token", `{"Description": "Pipeline", "Roles": [{"Name": "deployer"}], "ExpirationTTL": "9h"}`)
	a.call("PUT", "/v1/acl/auth-method", `{"Name": "nomad-workloads", "Type": "jwt", "Description": "Jobs of Nomad",
		"MaxTokenTTL": "1h", "Config": {"JWTValidationPubKeys": [`+publicKey+`], "BoundAudiences": ["consul.io"],
		"ClaimMappings": {"nomad_service": "service", "nomad_namespace": "namespace"}}}`)
	a.call("PUT", "/v1/acl/binding-rule", `{"AuthMethod": "nomad-workloads", "Description": "Services",
		"Selector": "service in value", "BindType": "service", "BindName": "${value.service}"}`)
	a.call("PUT", "/v1/acl/binding-rule", `{"AuthMethod": "nomad-workloads", "BindType": "role", "BindName": "nomad-${value.namespace}"}`)
	longPolicy, longRole, longToken := populateLongACLs(a)
	b := newTab(t, a.url)
	b.tolerated = []string{"status of 400", "status of 409"}
	a.checkPages(b, []pageCase{
		{"anonymous", "", []string{"no nodes that you may read", "Sign in"}},
		{"sign-in", "sign-in", []string{"Secret ID"}},
	})
	a.signIn(b, managementToken)
	rules := []string{"config/", "write", "config/root", "deny", "web-sidecar-proxy"}
	for _, s := range []pageCase{
		{"self", "acls/self", []string{"global-management", "operator"}},
		{"tokens", "acls/tokens", []string{"Pipeline", "role deployer"}},
		{"token", "acls/tokens/" + token.AccessorID + "?resource=key&access=write&name=config/a", append([]string{"allowed"}, rules...)},
		{"policies", "acls/policies", []string{"Changes the configuration"}},
		{"policy", "acls/policies/" + policy.ID, []string{`key_prefix "config/"`}},
		{"roles", "acls/roles", []string{"deployer", "service web"}},
		{"role", "acls/roles/" + role.ID, rules},
		{"methods", "acls/auth-methods", []string{"nomad-workloads", "Jobs of Nomad", "1h0m0s"}},
		{"method", "acls/auth-methods/nomad-workloads", []string{"${value.service}", "service in value", "any claims", "consul.io"}},
		{"long-token", "acls/tokens/" + longToken, []string{longDescription, longKey}},
		{"edit-role", "acls/roles/" + longRole + "/edit", []string{longDescription, "Service identities"}},
		{"edit-token", "acls/tokens/" + token.AccessorID + "/edit", []string{"Policies", "Roles", "deployer"}},
		{"delete-policy", "acls/policies/" + longPolicy + "/delete", []string{"1 role", "1 token", longDescription}},
		{"delete-token", "acls/tokens/" + longToken + "/delete", []string{"cannot be undone"}},
	} {
		a.checkPages(b, []pageCase{s})
		html := evaluate[string](b, "document.documentElement.outerHTML")
		if strings.Contains(html, managementToken) || strings.Contains(html, token.SecretID) {
			t.Errorf("the HTML of page %s contains a token's SecretID, want no secrets", s.path)
		}
	}

	b.do(a.page("acls/policies/" + longPolicy + "/edit"))
	b.press("[name=rules]", "x")
	b.activate(".primary", "Saving failed", "line 1")
	b.auditAccessibility("policy-mistake")
	a.call("PUT", "/v1/acl/policy/"+longPolicy,
		withLongTexts(`{"Name": $SERVICE, "Description": $DESCRIPTION, "Rules": "operator = \"read\""}`))
	b.activate(".primary", "Not saved", "removes", "adds", "Stored version", "operator")
	b.auditAccessibility("policy-conflict")

	a.checkPages(b, []pageCase{{"new-token", "acls/tokens/create", []string{"Lifetime"}}})
	b.activate(".primary", "Token created")
	b.auditAccessibility("secret")
}

// TestMarkupIsEscaped puts markup and control characters into the fields that the UI shows, and follows the
// links from page to page.
func TestMarkupIsEscaped(t *testing.T) {
	const markup = `"'></textarea></title><img class=planted src=x onerror=console.log(1)>{{.}}&lt;%2F?#`
	hostile := markup + "\u202e\x1b\r\n\nevent: page\ndata: " + strings.Repeat("w", 100)
	quoted, _ := json.Marshal(hostile)
	fill := strings.NewReplacer("$", string(quoted)).Replace

	a := startAgent(t, "server-1", serverConfig+aclConfig)
	a.call("PUT", "/v1/catalog/register", fill(`{"Node": $, "Address": $, "TaggedAddresses": {$: "a", "b": $}, "NodeMeta": {$: $},
		"Service": {"ID": $, "Service": $, "Address": $, "Tags": [$], "Meta": {"text": $, "link": "javascript:console.log(1)"}},
		"Checks": [{"CheckID": $, "Name": $, "Status": "warning", "Notes": $, "Output": $, "Type": $, "Definition": {"HTTP": $}},
			{"CheckID": "c", "ServiceID": $, "Status": $, "Notes": $}]}`))
	for _, node := range []string{`"server-1"`, "$"} {
		a.call("PUT", "/v1/coordinate/update", fill(`{"Node": `+node+`, "Coord": {"Vec": [0, 0, 0, 0, 0, 0, 0, 0], "Height": 1}}`))
	}
	session := a.create("/v1/session/create", fill(`{"Name": $, "Node": $, "NodeChecks": [$]}`))
	a.call("PUT", "/v1/txn", fill(`[{"KV": {"Verb": "lock", "Key": $, "Session": "`+session.ID+`"}}]`))
	a.call("PUT", "/v1/kv/editable", markup)
	a.call("PUT", "/v1/kv/readable", hostile)
	a.call("POST", "/v1/query", fill(`{"Name": $, "Service": {"Service": $, "Tags": [$], "Near": $, "Failover": {"Datacenters": [$]}}}`))
	a.call("PUT", "/v1/event/fire/"+url.PathEscape(markup), hostile)
	a.call("PUT", "/v1/acl/policy", fill(fmt.Sprintf(`{"Name": "p", "Description": $, "Rules": %q}`,
		fmt.Sprintf(`key %q { policy = "read" }`, markup))))
	a.call("PUT", "/v1/acl/role", fill(`{"Name": "r", "Description": $, "Policies": [{"Name": "p"}]}`))
	a.call("PUT", "/v1/acl/token", fill(`{"Description": $, "Roles": [{"Name": "r"}]}`))
	a.call("PUT", "/v1/acl/auth-method", fill(`{"Name": "m", "Type": "jwt", "DisplayName": $, "Description": $,
		"Config": {"JWTValidationPubKeys": [`+publicKey+`], "BoundIssuer": $, "ClaimMappings": {$: $}}}`))
	a.call("PUT", "/v1/acl/binding-rule", fill(fmt.Sprintf(`{"AuthMethod": "m", "Description": $, "Selector": %q,
		"BindType": "templated-policy", "BindName": "builtin/dns", "BindVars": {"Name": $}}`, "value.a == `"+markup+"`")))
	a.await("/v1/coordinate/nodes", "planted")

	b := newTab(t, a.url)
	a.signIn(b, managementToken)
	b.do(chromedp.EmulateViewport(360, 640))
	queue := []string{a.url + "/ui/dc1/search?filter=" + url.QueryEscape(markup), a.url + "/ui/dc1/search?filter=planted"}
	withMarkup := 0
	for i := 0; i < len(queue); i++ {
		b.do(chromedp.Navigate(queue[i]))
		if evaluate[bool](b, "'live' in document.querySelector('main').dataset") {
			b.await("#freshness", "live")
		}
		// A textarea must hold the control characters, in order to submit them.
		evaluate[bool](b, "document.querySelectorAll('textarea').forEach((field) => field.remove()) ?? true")
		page := evaluate[struct {
			Text           string
			Injected, Wide bool
			Links          []string
		}](b, `({text: document.documentElement.textContent, injected: !!document.querySelector('.planted'),
			wide: document.documentElement.scrollWidth > innerWidth, links: [...document.links].map((a) => a.href)})`)
		if hasControls := strings.ContainsAny(page.Text, "\u202e\x1b"); hasControls || page.Injected || page.Wide {
			t.Errorf("%s: control characters %t, injected element %t, too wide %t; want none",
				queue[i], hasControls, page.Injected, page.Wide)
		}
		if strings.Contains(page.Text, markup) {
			withMarkup++
		}
		for _, link := range page.Links {
			switch {
			case !strings.HasPrefix(link, a.url+"/ui/"):
				t.Errorf("page %s links to %s, want only links under %s/ui/", queue[i], link, a.url)
			case strings.Contains(link, "/raw/") || strings.Contains(link, "filter=") || strings.Contains(link, "#"):
			case !slices.Contains(queue, link):
				queue = append(queue, link)
			}
		}
	}
	if withMarkup < 20 {
		t.Errorf("%d of %d pages show the markup as text, want at least 20", withMarkup, len(queue))
	}
}
