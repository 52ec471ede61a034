package browser

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// TestProblemsPageUpdatesLive keeps the problems page open while an HTTP check, a TTL check and a node
// become unhealthy and recover.
func TestProblemsPageUpdatesLive(t *testing.T) {
	var broken atomic.Bool
	billing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if broken.Load() {
			http.Error(w, "pool exhausted", http.StatusServiceUnavailable)
		}
	}))
	t.Cleanup(billing.Close)
	a := startAgent(t, "server-1", serverConfig+fmt.Sprintf(`check_update_interval = "0s" services = [
		{ name = "billing" check { http = %q interval = "1s" timeout = "1m" } },
		{ name = "backup" check { ttl = "1h" status = "passing" } }]`, billing.URL))
	client := startAgent(t, "app-1", fmt.Sprintf(`retry_join = [%q] service { name = "web" }`, a.ip+":28301"))
	b := newTab(t, a.url)
	b.do(chromedp.Navigate(a.url))
	b.await("main", "4 instances", "Everything is passing")

	broken.Store(true)
	a.call("PUT", "/v1/agent/check/warn/service:backup?note=late", "")
	client.kill()
	b.await("h1", "3 problems")
	b.await("main", "critical", "billing", "503", "pool exhausted")
	b.await("main", "warning", "backup", "late")
	b.await("main", "Node app-1", "not live or unreachable", "web down")

	broken.Store(false)
	a.call("PUT", "/v1/agent/check/pass/service:backup", "")
	client.start()
	b.await("main", "Everything is passing")
}

func TestUpdateKeepsScrollFocusAndSelection(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig)
	for i := range 70 {
		a.register(1, fmt.Sprintf("s%02d", i), "passing", "")
	}
	b := newTab(t, a.url)
	b.do(a.page("services"))
	b.await("#freshness", "live")
	evaluate[bool](b, `{ window.link = document.querySelector('a[href$=s50]'); link.focus(); getSelection().selectAllChildren(link); return true }`)
	const state = `[Math.round(link.getBoundingClientRect().top / 5), document.activeElement === link, getSelection()].join()`
	want := evaluate[string](b, state)
	for _, step := range [][2]string{{"critical", "s69"}, {"passing", "consul"}} { // a row moves up, and back
		a.register(1, "s69", step[0], "")
		b.await("tbody tr", step[1])
		if got := evaluate[string](b, state); got != want {
			t.Errorf("after s69 became %s: position, focus and selection = %s, want %s", step[0], got, want)
		}
	}
	patched := evaluate[string](b, "document.querySelector('main').innerHTML")
	b.do(a.page("services"))
	if fresh := evaluate[string](b, "document.querySelector('main').innerHTML"); patched != fresh {
		t.Errorf("the updated page is\n%s\nwant, as after a reload,\n%s", patched, fresh)
	}
}

func TestLiveUpdatesStopAndResume(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig)
	b := newTab(t, a.url)
	b.tolerated = []string{"net::ERR_"}
	b.do(a.page(""))
	const metrics = "/v1/agent/metrics?format=prometheus"
	a.await(metrics, "rpc_queries_blocking 1")
	// Tabs of a headless browser are never hidden, so the test overrides document.hidden.
	const hide = `Object.defineProperty(document, 'hidden', {value: %t, configurable: true}).dispatchEvent(new Event('visibilitychange'))`
	evaluate[bool](b, fmt.Sprintf(hide, true))
	a.await(metrics, "rpc_queries_blocking 0")
	a.register(1, "web", "critical", "while hidden")
	evaluate[bool](b, fmt.Sprintf(hide, false))
	b.await("main", "while hidden")

	a.kill()
	b.await("#freshness", "offline")
	a.start()
	b.await("#freshness", "live")
}

func TestConflictOnSaving(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig)
	a.call("PUT", "/v1/kv/config/web?flags=42", "\r\nworkers = 4\r\n")
	b := newTab(t, a.url)
	b.tolerated = []string{"status of 409"}
	b.do(a.page("kv/config/web/edit"))
	b.press("#edit", kb.Enter)
	b.await("main", "Save")
	b.press("textarea", kb.ArrowDown+kb.ArrowDown+"debug = true")
	a.call("PUT", "/v1/kv/config/web?flags=42", "workers = 8")
	b.press(".primary", kb.Enter)
	b.await("main", "Not saved", "Your version", "Stored version", "workers = 8")
	b.auditAccessibility("conflict")
	b.press(".primary", kb.Enter)
	b.await("main", "flags", "42", "debug = true")
	if got, want := a.call("GET", "/v1/kv/config/web?raw", ""), "\r\nworkers = 4\r\ndebug = true"; got != want {
		t.Errorf("saved value = %q, want %q", got, want)
	}
}

func TestLargeDifferencesLeaveTheFormInView(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig)
	line := strings.Repeat(`{"name": "value"}, `, 3000)
	a.call("PUT", "/v1/kv/large", line+"a")
	b := newTab(t, a.url)
	b.tolerated = []string{"status of 409"}
	b.do(a.page("kv/large/edit"))
	b.press("#edit", kb.Enter)
	b.await("main", "Save")
	a.call("PUT", "/v1/kv/large", line+"b")
	b.press(".primary", kb.Enter)
	b.await("main", "Not saved")
	screens := evaluate[float64](b, `(document.querySelector("textarea").getBoundingClientRect().top + scrollY) / innerHeight`)
	if screens > 1.5 {
		t.Errorf("after a conflict the form begins %.1f screens down, want at most 1.5", screens)
	}
}

func TestWithoutJavaScript(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig)
	a.create("/v1/session/create", `{"Name": "scheduler"}`)
	b := newTab(t, a.url)
	b.must(chromedp.Call(b.ctx, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true}))
	b.do(a.page(""))
	b.await("#freshness", "as of", "UTC")
	b.press("#search", "sched"+kb.Enter)
	b.await("main", "Sessions", "scheduler")
	b.press("main summary", kb.Enter)
	b.await("main", "are released")
	b.press(".danger", kb.Enter)
	b.await("main", "There are none")
}

func TestDatacenters(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig)
	other := startAgent(t, "server-2",
		serverConfig+fmt.Sprintf(`datacenter = "dc2" retry_join_wan = [%q]`, a.ip+":28302"))
	a.await("/v1/catalog/nodes?dc=dc2", "server-2")
	b := newTab(t, a.url)
	b.do(a.page("services"))
	b.press(".menu summary", kb.Enter)
	b.auditAccessibility("datacenters")
	b.press(".menu a:last-child", kb.Enter)
	b.await(".menu summary", "dc2")
	b.await("#freshness", "live")
	other.register(1, "remote", "passing", "")
	b.await("main", "remote")
	// chromedp types the slash even though the page calls preventDefault, so delete it again.
	b.do(chromedp.KeyEvent("/" + kb.Backspace + "v2 in Service.Tags" + kb.Enter))
	b.await("main", "remote", "1–1 of 1")

	b.do(chromedp.Navigate(a.url + "/ui/dc2/create/"))
	b.press("[name=name]", "there"+kb.Enter)
	other.await("/v1/kv/there", "there")
}

func TestSignInWithFewPermissions(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig+aclConfig)
	a.register(1, "web", "critical", "refused")
	a.register(1, "payroll", "critical", "")
	a.register(2, "web", "critical", "payroll")
	session := a.create("/v1/session/create", "")
	a.call("PUT", "/v1/kv/payroll?acquire="+session.ID, "")
	a.call("PUT", "/v1/kv/web", "old")
	a.call("PUT", "/v1/event/fire/payroll", "")
	a.call("POST", "/v1/query", `{"Name": "payroll", "Service": {"Service": "payroll"}}`)
	a.create("/v1/acl/policy", fmt.Sprintf(`{"Name": "web", "Rules": %q}`, `node "app-1" { policy = "read" }
		service "web" { policy = "read" } key "web" { policy = "read" } session_prefix "" { policy = "read" }`))
	token := a.create("/v1/acl/token", `{"Policies": [{"Name": "web"}]}`)

	b := newTab(t, a.url)
	b.tolerated = []string{"status of 403"}
	b.do(a.page("key/web"))
	b.press("main a", kb.Enter)
	b.await("h1", "Sign in")
	b.press("[name=secret]", "wrong"+kb.Enter)
	b.await("main", "Signing in failed")
	b.press("[name=secret]", token.SecretID+kb.Enter)
	b.await("#value", "old")
	if got := evaluate[string](b, "document.cookie + JSON.stringify({...localStorage, ...sessionStorage})"); got != "{}" {
		t.Errorf("document.cookie and web storage after signing in = %q, want {}", got)
	}

	for _, path := range []string{"", "services", "services/web", "nodes", "nodes/app-1", "kv/", "sessions", "queries", "events",
		"cluster", "search?filter=p", "acls/tokens"} {
		b.do(a.page(path))
		if got := b.text("main"); strings.Contains(got, "payroll") || strings.Contains(got, "app-2") {
			t.Errorf("text of page %q = %q, want neither payroll nor app-2, which the token may not read", path, got)
		}
	}
	b.do(a.page("edit/web"))
	b.press(".primary", kb.Enter)
	b.await("main", "Saving failed", "key:write")
	for access, want := range map[string]string{"read": "allowed", "write": "denied"} {
		b.do(a.page("acls/self?resource=key&name=web&access=" + access))
		b.await("#decision", want)
	}

	b.do(a.page(""))
	b.await("main", "1 problem", "1 node", "1 instance", "refused")
	b.await("#freshness", "live")
	a.call("DELETE", "/v1/acl/token/"+token.AccessorID, "")
	b.await("main", "Not allowed", "ACL not found")
	b.press("header button", kb.Enter)
	b.await("header", "Sign in")
}
