package agent_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"math"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"tribune/impl/agent"
	"tribune/impl/api"
	"tribune/impl/config"
	"tribune/internal/testenv"
	"tribune/netmodel"
	"tribune/sim/simnet"
)

// browser is a web browser without JavaScript on the machine of an agent.
type browser struct {
	machine
	agent  *agent.Agent
	client http.Client
	header http.Header
}

func enableUI(c *config.Config) { c.UI.Enabled = true }

func (m machine) browser(a *agent.Agent) *browser {
	jar, _ := cookiejar.New(nil) // it cannot fail
	transport := &http.Transport{DialContext: m.Network().Dial, DisableKeepAlives: true}
	return &browser{m, a, http.Client{Jar: jar, Transport: transport}, http.Header{}}
}

// withBrowser runs a test with a single server that has the UI.
func withBrowser(t *testing.T, test func(*browser), change ...func(*config.Config)) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start(append(change, enableUI)...)
		defer w.close(a)
		time.Sleep(10 * time.Second) // for the server to elect and register itself
		test(m.browser(a))
	})
}

type webPage struct {
	*http.Response
	body string
}

func (b *browser) send(method, path, body string) *http.Response {
	b.Helper()
	r, err := http.NewRequest(method, "http://"+b.agent.HTTPAddr()+path, strings.NewReader(body))
	if err != nil {
		b.Fatal(err)
	}
	r.Header = b.header.Clone()
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := b.client.Do(r)
	if err != nil {
		b.Fatal(err)
	}
	return resp
}

// expect sends a request, and checks the response's status and that its body contains the texts, in order.
func (b *browser) expect(method, path, body string, status int, texts ...string) webPage {
	b.Helper()
	resp := b.send(method, path, body)
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	rest, ok := html.UnescapeString(string(data)), err == nil && resp.StatusCode == status
	for _, text := range texts {
		var found bool
		_, rest, found = strings.Cut(rest, text)
		ok = ok && found
	}
	if !ok {
		b.Fatalf("%s %s: status %d, %v; want %d with %q in:\n%.6000s", method, path, resp.StatusCode, err, status, texts,
			data[max(strings.Index(string(data), "<main"), 0):])
	}
	return webPage{resp, string(data)}
}

func (b *browser) open(path string, texts ...string) webPage {
	b.Helper()
	return b.expect("GET", path, "", http.StatusOK, texts...)
}

var hiddenInput = regexp.MustCompile(`type="hidden" name="(.*?)" value="(.*?)"`)

// form returns the page's hidden fields and the given name-value pairs, URL-encoded.
func (p webPage) form(pairs ...string) string {
	fields := url.Values{}
	for _, m := range hiddenInput.FindAllStringSubmatch(p.body, -1) {
		fields.Set(m[1], html.UnescapeString(m[2]))
	}
	for i := 0; i < len(pairs); i += 2 {
		fields.Set(pairs[i], pairs[i+1])
	}
	return fields.Encode()
}

func (b *browser) setCheck(service, status, output string) {
	b.Helper()
	b.expect("PUT", "/v1/catalog/register", fmt.Sprintf(`{"Node": "ext", "Address": "10.9.9.9", "Service": {"Service": %q},
		"Check": {"CheckID": %[1]q, "ServiceID": %[1]q, "Status": %q, "Output": %q}}`, service, status, output), 200)
}

func (b *browser) createSession() (id string) {
	b.Helper()
	var session api.Session
	if err := json.Unmarshal([]byte(b.expect("PUT", "/v1/session/create", "", 200).body), &session); err != nil {
		b.Fatal(err)
	}
	return session.ID
}

func TestUIProblemsAndSearch(t *testing.T) {
	withBrowser(t, func(b *browser) {
		b.open("/", "Everything is passing")
		b.setCheck("db", "critical", "disk full")
		time.Sleep(3 * time.Minute)
		b.setCheck("web", "warning", "slow")
		b.setCheck("db", "critical", "disk still full")
		b.open("/", "2 problems", "slow", "3 min", "disk still full", "down")
		for search, want := range map[string]string{
			"FULL disk": "1 problem", `Status == "warning"`: "slow", "not in use": "Nothing matches", "Status ==": "not valid",
		} {
			b.open("/ui/dc1/?filter="+url.QueryEscape(search), want)
		}
		for i := range 100 {
			b.setCheck(fmt.Sprint("s", i), "passing", "")
		}
		b.open("/ui/dc1/services", ">db<", ">web<", ">consul<", "1–100 of 103", "offset=100")
		b.open("/ui/dc1/services?offset=100", ">s99<", "101–103 of 103", "offset=0")
		b.open("/ui/dc1/services?offset=99999999999999999999", "ends before this page")
	})
}

func TestUISearchShowsDeadNode(t *testing.T) {
	const deadNode = "Agent not live"
	withBrowser(t, func(b *browser) {
		search := func(page, text string) string { return "/ui/dc1/" + page + "?filter=" + url.QueryEscape(text) }
		for i := 1; i <= 9; i++ {
			b.setCheck(fmt.Sprint("worker", i), "passing", "")
		}
		b.setCheck("billing", "warning", "429 Too Many Requests")
		b.expect("PUT", "/v1/catalog/register", `{"Node": "ext", "Address": "10.9.9.9",
			"Check": {"CheckID": "alive", "Status": "critical", "Output": "`+deadNode+`"}}`, 200)

		b.open(search("", `ServiceName == "worker9"`), "1 problem", deadNode, "worker9", "billing")
		b.open(search("", "worker9"), deadNode, "worker9", "billing")
		b.open(search("", `ServiceName == "billing"`), deadNode, "429")
		b.open(search("", `Output contains "429"`), "Its node is critical", deadNode, "429")
		b.open("/ui/dc1/?offset=1", "Its node is critical", deadNode, "429")
		b.open(search("instances", "429"), deadNode, "429")
	})
}

func TestUISearchFindsPastedText(t *testing.T) {
	withBrowser(t, func(b *browser) {
		b.setCheck("cache", "critical", "dial: connection refused. Gave up after a timeout in Redis with token=YWJj==")
		b.expect("PUT", "/v1/kv/token=YWJj==", "", 200)
		for _, text := range []string{`"connection refused"`, "timeout in Redis", "token=YWJj=="} {
			for _, page := range []string{"", "instances", "search"} {
				b.wantAbsent(b.open("/ui/dc1/"+page+"?filter="+url.QueryEscape(text), ">cache<"), "not valid")
			}
		}
		b.open("/ui/dc1/kv/?filter="+url.QueryEscape("token=YWJj=="), `id="keys"`)
		b.open("/ui/dc1/?filter="+url.QueryEscape(`"refused connection"`), "Nothing matches")
		b.open("/ui/dc1/instances?filter="+url.QueryEscape("v2 in Service.Tagz"), "not valid", `did you mean "Service.Tags"`)
	})
}

// The coordinates are the agents' own, from probes over links with a delay.
func TestUINetworkShowsMeasuredDelays(t *testing.T) {
	inWorld(t, func(w world) {
		oneWay := map[string]time.Duration{"m2": 5 * time.Millisecond, "m3": 20 * time.Millisecond}
		for name, delay := range oneWay {
			links := func(p *simnet.Packet) bool { return p.From != p.To && (p.From == name || p.To == name) }
			w.lab.Net().Add(simnet.Slow(name, links, netmodel.Constant(delay)))
		}
		server := w.machine(1).start(joinServers(1, true), enableUI)
		defer w.close(server)
		for i := 2; i <= 3; i++ {
			defer w.close(w.machine(i).start(joinServers(1, false)))
		}
		time.Sleep(5 * time.Minute)

		page := w.machine(1).browser(server).open("/ui/dc1/network", "from", "m1", `id="peers"`, "m2", "m3")
		for name, delay := range oneWay {
			row := regexp.MustCompile(`>` + name + `</a></th><td class="end">([\d.]+)`).FindStringSubmatch(page.body)
			if row == nil {
				w.Fatalf("the page has no round-trip time of %s:\n%s", name, page.body)
			}
			got, _ := strconv.ParseFloat(row[1], 64) // 0 fails below
			if want := float64(2 * delay.Milliseconds()); math.Abs(got-want) > want/4 {
				w.Errorf("round-trip time of %s = %v ms, want within a quarter of %v ms", name, got, want)
			}
		}
	})
}

// TestUIBookmarks opens URLs of Consul's UI, which must lead to the corresponding pages.
func TestUIBookmarks(t *testing.T) {
	withBrowser(t, func(b *browser) {
		b.setCheck("web", "passing", "")
		b.expect("PUT", "/v1/kv/a/edit", "", 200)
		for from, to := range map[string]string{
			"":                            "",
			"/dc1":                        "",
			"/dc1/overview/server-status": "cluster",
			"/dc1/services/web/instances": "services/web",
			"/dc1/services/web/instances/ext/web/health-checks": "services/web/instances/ext/web",
			"/dc1/nodes/ext/health-checks":                      "nodes/ext",
			"/dc1/nodes/ext/lock-sessions":                      "nodes/ext",
			"/dc1/nodes/ext/round-trip-time":                    "network/ext",
			"/dc1/kv":                                           "kv/",
			"/dc1/kv/a/":                                        "kv/a/",
			"/dc1/kv/a/create":                                  "create/a/",
			"/dc1/kv/a/edit/edit":                               "key/a/edit",
		} {
			if got, want := b.open("/my/ui"+from).Request.URL.Path, "/my/ui/dc1/"+to; got != want {
				b.Errorf("GET /my/ui%s leads to %s, want %s", from, got, want)
			}
		}
		b.open("/my/ui/dc1/services/web", `href="https://example.com/dc1?s=web"`)
		b.expect("GET", "/my/ui/moon/services", "", 404, `Datacenter "moon" is unknown`)
		b.expect("GET", "/ui/", "", 404)
	}, func(c *config.Config) {
		c.UI = config.UI{ContentPath: "my/ui", Dashboard: "https://example.com/{{Datacenter}}?s={{Service.Name}}"}
	})
}

func TestUIAnyKey(t *testing.T) {
	testUIKeys(t, []string{".", "..", "../a", "a//b", "/a", "a/", "~", "~..", " a /b ", "%2F", "edit", "create", "\u202e", "\n/a"})
}

func TestLongUIAnyByteInKey(t *testing.T) {
	testenv.Long(t)
	var keys []string
	for c := range 256 {
		keys = append(keys, string([]byte{'k', byte(c), 'y'}))
	}
	testUIKeys(t, keys)
}

// testUIKeys finds keys with unusual names by following links, then edits and deletes them.
func testUIKeys(t *testing.T, keys []string) {
	firstEntry := regexp.MustCompile(`<li id="\w+"><a [^>]*?href="(.*?)"`)
	withBrowser(t, func(b *browser) {
		for _, key := range keys {
			entry := api.DirEntry{Key: key, Value: []byte("old value")}
			if _, err := b.agent.Server().KVApply(b.Context(), api.KVApplyRequest{Op: api.KVSet, Entry: entry}); err != nil {
				b.Fatal(err)
			}
			path := "/ui/dc1/kv/"
			for strings.HasPrefix(path, "/ui/dc1/kv/") {
				path = html.UnescapeString(firstEntry.FindStringSubmatch(b.open(path, "<li").body)[1])
			}
			edit, remove := strings.Replace(path, "/key/", "/edit/", 1), strings.Replace(path, "/key/", "/delete/", 1)
			saved := b.expect("POST", edit, b.open(edit, "old value").form("value", "new value"), 200, "new value")
			b.expect("POST", remove, saved.form(), 200, "There are none")
		}
		b.open("/v1/kv/?keys", "[]")
	})
}

func TestUIDeleteFolder(t *testing.T) {
	withBrowser(t, func(b *browser) {
		const remove = "/ui/dc1/delete-folder/app/"
		for _, key := range []string{"app", "app/", "app/a", "app/sub/lock?acquire=" + b.createSession(), "app2/a"} {
			b.expect("PUT", "/v1/kv/"+key, "", 200)
		}
		b.open("/ui/dc1/kv/app/", remove)
		page := b.open(remove, "3 keys", "1 is locked")
		for _, prefix := range []string{"", "app"} {
			b.expect("POST", "/ui/dc1/delete-folder/"+prefix, page.form(), 400, "not a folder")
		}
		b.expect("PUT", "/v1/kv/app/new", "", 200)
		page = b.expect("POST", remove, page.form(), 409, "Not deleted", "4 keys")
		b.expect("DELETE", "/v1/kv/app/new", "", 200)
		b.expect("PUT", "/v1/kv/app/newer", "", 200)
		page = b.expect("POST", remove, page.form(), 409, "Not deleted", "4 keys")
		b.expect("POST", remove, page.form(), 200)
		b.expect("POST", remove, page.form(), 200) // a double click
		time.Sleep(11 * time.Second)
		b.expect("POST", remove, page.form(), 404, "no folder")

		for folder, inURL := range map[string]string{
			"/": "~/", "app2//": "app2/~/", "../": "~../", " a /": "%20a%20/", "\n/": "%0A/", "\xff/": "%FF/", "?#%/": "%3F%23%25/",
		} {
			entry := api.DirEntry{Key: folder + "k"}
			if _, err := b.agent.Server().KVApply(b.Context(), api.KVApplyRequest{Op: api.KVSet, Entry: entry}); err != nil {
				b.Fatal(err)
			}
			path := "/ui/dc1/delete-folder/" + inURL
			b.expect("POST", path, b.open(path, "1 key").form(), 200)
		}
		b.open("/v1/kv/?keys", `["app","app2/a"]`)
	})
}

func TestUISearchFindsNodeMetadata(t *testing.T) {
	withBrowser(t, func(b *browser) {
		b.expect("PUT", "/v1/catalog/register",
			`{"Node": "ext", "Address": "10.9.9.9", "NodeMeta": {"rack": "a", "consul-version": "1"},
			"Service": {"Service": "web"}}`, 200)
		for _, page := range []string{"search", "services", "services/web"} {
			b.open("/ui/dc1/"+page+"?filter=web+rack%3Da", "<table", ">web<")
			b.open("/ui/dc1/"+page+"?filter=web+rack%3Db", "Nothing matches")
			b.open("/ui/dc1/"+page+"?filter=web+version", "Nothing matches")
		}
	})
}

func TestUIFailedSaveKeepsInput(t *testing.T) {
	withBrowser(t, func(b *browser) {
		const edit = "/ui/dc1/edit/k"
		b.expect("PUT", "/v1/kv/k?flags=1", "first", 200)
		form, view := b.open(edit), b.open("/ui/dc1/key/k")
		b.expect("PUT", "/v1/kv/k?flags=18446744073709551615", "theirs", 200)
		b.expect("POST", "/ui/dc1/delete/k", view.form(), 409, "was not deleted")
		b.expect("POST", "/ui/dc1/create/", form.form("name", "k", "value", "mine"), 409, "mine", "theirs")
		conflict := b.expect("POST", edit, form.form("value", "mine"), 409, "mine", "theirs")
		long := strings.Repeat("x", 101)
		b.expect("POST", edit, conflict.form("value", long), 413, "too large", long)
		b.expect("POST", edit, conflict.form("value", "a\r\nb"), 200)
		b.open("/v1/kv/k", `"Flags":18446744073709551615`)
		raw := b.open("/ui/dc1/raw/k")
		if policy := raw.Header.Get("Content-Security-Policy"); raw.body != "a\nb" || policy != "sandbox" {
			b.Errorf("GET /ui/dc1/raw/k = %q with Content-Security-Policy %q, want %q with sandbox",
				raw.body, policy, "a\nb")
		}
		form = b.open(edit)
		b.expect("DELETE", "/v1/kv/k", "", 200)
		b.expect("POST", edit, form.form("value", "mine"), 409, "was deleted", "mine")
		b.expect("POST", "/ui/dc1/create/", form.form("name", "a/../b", "value", "mine"), 500, "invalid key name", "mine")
	}, func(c *config.Config) { c.KVMaxValueSize = 100 })
}

func TestUIRejectsCrossSiteForms(t *testing.T) {
	withBrowser(t, func(b *browser) {
		const create = "/ui/dc1/create/"
		page := b.open(create)
		if got := page.Header.Get("Access-Control-Allow-Origin"); got != "" {
			b.Errorf("GET %s: Access-Control-Allow-Origin = %q, want none", create, got)
		}
		b.expect("POST", create, page.form("name", "k", "form-token", "guess"), 403)
		b.browser(b.agent).expect("POST", create, "name=k", 403)
		b.browser(b.agent).expect("POST", create, page.form("name", "k"), 403)
		for _, b.header = range []http.Header{{"Origin": {"http://other.example"}}, {"Sec-Fetch-Site": {"same-site"}}} {
			b.expect("POST", create, page.form("name", "k"), 403)
		}
		b.header = http.Header{"Origin": {"http://" + b.agent.HTTPAddr()}}
		b.expect("GET", "/v1/kv/k", "", 404)
		b.expect("POST", create, page.form("name", "k"), 200)
	}, func(c *config.Config) { c.HTTP.Headers = map[string]string{"Access-Control-Allow-Origin": "*"} })
}

func TestUIAcceptsFormsOfAllowedOrigin(t *testing.T) {
	const proxy = "http://tribune.example:8585"
	withBrowser(t, func(b *browser) {
		const create = "/ui/dc1/create/"
		b.header.Set("Origin", proxy)
		page := b.open(create)
		if got := page.Header.Get("Access-Control-Allow-Origin"); got != "" {
			b.Errorf("GET %s: Access-Control-Allow-Origin = %q, want none", create, got)
		}
		b.expect("POST", create, page.form("name", "k", "form-token", "guess"), 403, "has expired")
		b.expect("POST", create, page.form("name", "k"), 200)
		b.header.Set("Origin", "http://tribune.example:9000")
		b.expect("POST", create, page.form("name", "other"), 403, "allow_write_origins")
	}, func(c *config.Config) { c.HTTP.WriteOrigins = []string{proxy} })
}

func TestUIObeysAllowWriteHTTPFrom(t *testing.T) {
	withBrowser(t, func(b *browser) {
		form := b.open("/ui/dc1/create/").form("name", "k")
		b.header.Set("X-Forwarded-For", "10.7.0.1")
		for _, path := range []string{"create/", "edit/k", "edit/%00", "delete/k", "sessions/x/end"} {
			b.expect("POST", "/ui/dc1/"+path, form, 403, "Access is restricted")
		}
	}, func(c *config.Config) { c.HTTP.Writers = []string{"10.7.0.0/16"} })
}

func TestUIObeysBlockedEndpoints(t *testing.T) {
	withBrowser(t, func(b *browser) {
		for _, path := range []string{"", "services", "kv/a/", "key/a/k", "raw/a/k", "key/a/%00", "events"} {
			b.expect("GET", "/ui/dc1/"+path, "", 403, "blocked by agent configuration")
		}
		b.open("/ui/dc1/sessions")
	}, func(c *config.Config) { c.HTTP.Blocked = []string{"/v1/health", "/v1/kv/a/", "/ui/dc1/events"} })
}

// follow opens the event stream of a page. next waits for an update that contains text, and returns
// the number of updates that it skipped.
func (b *browser) follow(path string) (next func(text string) int, stop func() error) {
	b.header.Set("Accept", "text/event-stream")
	defer b.header.Del("Accept")
	body := b.send("GET", path, "").Body
	lines := bufio.NewScanner(body)
	return func(text string) int {
		b.Helper()
		skipped := -1
		for end := time.Now().Add(2 * time.Minute); lines.Scan() && time.Now().Before(end); {
			if lines.Text() == "event: page" {
				skipped++
			}
			if skipped >= 0 && strings.Contains(lines.Text(), text) {
				return skipped
			}
		}
		b.Fatalf("the stream of %s had %d updates, none with %q; error %v", path, skipped+1, text, lines.Err())
		return 0
	}, body.Close
}

func TestUIStream(t *testing.T) {
	withBrowser(t, func(b *browser) {
		next, stop := b.follow("/ui/dc1/services/web")
		defer stop()
		next("There is no service")
		b.setCheck("other", "critical", "")
		time.Sleep(time.Minute)
		b.setCheck("web", "critical", "refused")
		if n := next("refused"); n != 0 {
			b.Errorf("the stream of /ui/dc1/services/web sent %d updates while the service did not change, want none", n)
		}
		for i := range 30 {
			b.setCheck("web", "critical", fmt.Sprint("attempt ", i))
			time.Sleep(100 * time.Millisecond)
		}
		if n := next("attempt 29"); n > 3 {
			b.Errorf("the stream of /ui/dc1/services/web sent %d updates before the last of 30 changes in 3s, "+
				"want at most 3", n)
		}
	})
}

func TestUIStreamOfLocks(t *testing.T) {
	withBrowser(t, func(b *browser) {
		session := b.createSession()
		next, stop := b.follow("/ui/dc1/sessions")
		defer stop()
		next("no locks")
		time.Sleep(2 * time.Second)
		b.expect("PUT", "/v1/kv/jobs/leader?acquire="+session, "", 200)
		next("jobs/leader")
		time.Sleep(2 * time.Second)
		b.expect("DELETE", "/v1/kv/jobs?recurse", "", 200)
		next("no locks")
	})
}

// TestUIDuringOutage keeps a page open on a client agent while the servers stop.
func TestUIDuringOutage(t *testing.T) {
	inWorld(t, func(w world) {
		twoServers := func(c *config.Config) { c.BootstrapExpect, c.Join.Retry = 2, []string{"10.0.0.1"} }
		first, second := w.machine(1).start(twoServers), w.machine(2).start(twoServers)
		m := w.machine(3)
		a := m.start(twoServers, enableUI, func(c *config.Config) { c.Server, c.BootstrapExpect = false, 0 })
		defer w.close(a)
		m.waitReady(a)
		b := m.browser(a)
		b.setCheck("db", "critical", "disk full")
		time.Sleep(20 * time.Second)
		b.open("/ui/dc1/cluster", "needs all its", "<b>leader</b>", `"version">`+agent.Version)
		next, stop := b.follow("/ui/dc1/")
		defer stop()
		next("disk full")

		w.close(second)
		next("has no leader")
		time.Sleep(time.Minute)
		b.open("/ui/dc1/", "has no leader", "disk full")
		b.open("/ui/dc1/cluster", "has no leader", "10.0.0.2:8300", "failed", "m2")

		w.close(first)
		next("The request failed")
		time.Sleep(time.Minute)
		b.open("/ui/dc1/cluster", "incomplete", "failed", "m1")
		b.expect("GET", "/ui/dc1/", "", 500, "data-outage", "reaches no server of dc1", `href="/ui/dc1/cluster"`)

		const oneWait = 10 * time.Second // a request waits 7s for a server
		for path, status := range map[string]int{
			"dc1/": 500, "dc1/search?filter=db": 500, "dc2/": 500, "dc1/cluster": 200, "dc1/events": 200,
		} {
			start := time.Now()
			b.expect("GET", "/ui/"+path, "", status)
			if took := time.Since(start); took > oneWait {
				b.Errorf("GET /ui/%s without servers took %v, want at most %v", path, took, oneWait)
			}
		}
	})
}

func TestUIObeysKeyListPolicy(t *testing.T) {
	const management, limited = "11111111-1111-4111-8111-111111111111", "22222222-2222-4222-8222-222222222222"
	withBrowser(t, func(b *browser) {
		b.header.Set("X-Consul-Token", management)
		session := b.createSession()
		b.expect("PUT", "/v1/kv/listable?acquire="+session, "", 200)
		b.expect("PUT", "/v1/kv/readable?acquire="+session, "", 200)
		b.expect("PUT", "/v1/acl/policy", fmt.Sprintf(`{"Name": "p", "Rules": %q}`,
			`session_prefix "" { policy = "read" } key_prefix "l" { policy = "list" } key_prefix "r" { policy = "read" }`), 200)
		b.expect("PUT", "/v1/acl/token", `{"SecretID": "`+limited+`", "Policies": [{"Name": "p"}]}`, 200)
		b.open("/ui/dc1/sessions", "listable", "readable") // as behind a proxy that sets the token

		form := b.open("/ui/dc1/sign-in").form("secret", limited, "next", "/ui/dc1/sessions")
		if page := b.expect("POST", "/ui/dc1/sign-in", form, 200, "listable"); strings.Contains(page.body, "readable") {
			b.Errorf("GET /ui/dc1/sessions =\n%s\nwant no key \"readable\", which the token may not list", page.body)
		}
	}, func(c *config.Config) {
		c.ACL.Enabled, c.ACL.DefaultPolicy, c.ACL.KeyListPolicy = true, "deny", true
		c.ACL.Tokens.InitialManagement = management
	})
}

func TestUINameOfNewKey(t *testing.T) {
	withBrowser(t, func(b *browser) {
		create := func(folder string, page webPage, status int, pairs ...string) webPage {
			b.Helper()
			return b.expect("POST", "/ui/dc1/create/"+folder, page.form(pairs...), status)
		}
		create("", b.open("/ui/dc1/create/"), 200, "name", "//config/db")
		create("c/", b.open("/ui/dc1/create/"), 200, "name", "/x")
		form := b.open("/ui/dc1/create/")
		create("c/", form, 400, "name", "/")
		create("", form, 400, "name", "nul", "value", "a\x00")
		b.open("/v1/kv/?keys", `["c/x","config/db"]`)

		// The conflict is with one key, so it allows replacing no other, even one with the same index.
		b.expect("PUT", "/v1/txn", `[{"KV": {"Verb": "set", "Key": "a"}}, {"KV": {"Verb": "set", "Key": "b"}}]`, 200)
		conflict := create("", form, 409, "name", "a", "value", "mine")
		create("", conflict, 409, "name", "b", "value", "mine")
		create("", conflict, 200, "name", "a", "value", "mine")
		b.open("/v1/kv/a?raw", "mine")

		// The same input into a new form is no double click.
		for range 2 {
			create("", b.open("/ui/dc1/create/"), 200, "name", "again")
			b.expect("DELETE", "/v1/kv/again", "", 200)
		}
	})
}

func TestUIEditorRemembersADeletedKey(t *testing.T) {
	withBrowser(t, func(b *browser) {
		b.expect("PUT", "/v1/kv/k?flags=7", "a\r\nb", 200)
		editor := b.open("/ui/dc1/edit/k").Request.URL.RequestURI()
		b.expect("DELETE", "/v1/kv/k", "", 200)
		b.open(editor, `name="flags" value="7"`, `name="crlf" value="true"`) // as after Back
	})
}
