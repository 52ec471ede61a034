package browser

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

func TestSearchLeadsToItsInstances(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig)
	for i := range 120 {
		a.register(1, fmt.Sprint("s", i), "passing", "")
	}
	a.register(10, "s0", "passing", "")
	a.register(1, "web", "critical", "refused")
	a.call("POST", "/v1/query", `{"Name": "q", "Service": {"Service": "many"}}`)
	b := newTab(t, a.url)
	b.do(a.page(""))
	b.await("#output-age", "minutes old")
	b.awaitValue("getComputedStyle(document.querySelector('#output-age')).display", "block")

	b.press("#search", `rack=r1 "v2"`+kb.Enter)
	b.await("main", "Instances", "121 found")
	b.activate("h2 a[href*=instances]:not([href*=services])", "1–100 of 121")
	b.activate("[rel=next]", "101–121 of 121")
	b.activate(".breadcrumbs a", "Services", "of 121")
	b.activate("a[href*='/s0']", "app-1", "1–1 of 1")

	b.press("#search", kb.End+" absent"+kb.Enter)
	b.await("main", "Nothing matches", "read as words", "rack=r1 (a whole value)", "absent")
	b.do(a.page("search?filter=" + url.QueryEscape(`Node.Rack == "r1"`)))
	b.await("main", "not valid", "Node.Meta.KEY")

	for node := range 101 {
		a.register(100+node, "many", "passing", "")
	}
	b.do(a.page("queries?try=q"))
	b.await("main", "returns 101 instances")
	b.awaitValue("'' + document.querySelectorAll('#instances tbody tr').length", "101")
}

func TestSearchShowsWhatMatched(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig)
	a.register(1, "web", "passing", "")
	a.register(10, "web", "passing", "")
	filler := strings.Repeat("filler ", 100)
	for i, output := range []string{"first", "second", "third", filler + "Disk full " + filler} {
		a.call("PUT", "/v1/catalog/register", fmt.Sprintf(`{"Node": "app-1", "SkipNodeUpdate": true,
			"Check": {"CheckID": "c%d", "Status": "critical", "Output": %q}}`, i, output))
	}
	b := newTab(t, a.url)
	for _, c := range []struct {
		page, search string
		want         []string
	}{
		{"", "disk", []string{"c3", "Disk full", "c0"}},
		{"", `CheckID == "c3"`, []string{"c3", "c0"}},
		{"services", "disk", []string{"web", "1–1 of 1"}},
		{"instances", "disk", []string{"app-1", "Disk full", "1–1 of 1"}},
		{"instances", `Checks.Output == "third"`, []string{"c2", "1–1 of 1"}},
		{"nodes", "disk", []string{"app-1", "Disk full", "1–1 of 1"}},
		{"nodes", "rack = r1", []string{"app-1", "1–1 of 1"}},
		{"search", `"unknown" in ServiceTags`, []string{"Nothing matches in Problems", "Instances", `"ServiceTags"`, `"Service.Tags"`}},
		{"instances", `NodeMeta.rack == "r1"`, []string{`"NodeMeta"`, `"Node.Meta.KEY"`}},
	} {
		b.do(a.page(c.page + "?filter=" + url.QueryEscape(c.search)))
		b.await("main", c.want...)
	}
}

func TestSearchBoxAgreesWithListAfterBack(t *testing.T) {
	withAndWithoutScript(t, func(a *agent, b *tab, _ bool) {
		b.do(a.page("nodes?filter=server"))
		for _, back := range []func(){func() { b.backAfresh(a) }, func() { b.leave("history.back()") }} {
			b.press("#search", kb.End+"-absent"+kb.Enter)
			b.await("main", "Nothing matches")
			back()
			b.await("main", "1–1 of 1")
			b.awaitField("filter", "server")
		}
	})
}

func TestPagesTellWhoHoldsAndWhatIsAlive(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig+aclConfig)
	b := newTab(t, a.url)
	a.signIn(b, managementToken)

	for node, height := range map[string]float64{"origin": 0.001, "dead": 0.001, "far": 0.004} {
		a.call("PUT", "/v1/catalog/register", fmt.Sprintf(`{"Node": %q, "Address": "10.0.0.1"}`, node))
		a.call("PUT", "/v1/coordinate/update",
			fmt.Sprintf(`{"Node": %q, "Segment": "s", "Coord": {"Vec": [0, 0, 0, 0, 0, 0, 0, 0], "Height": %g}}`, node, height))
	}
	a.call("PUT", "/v1/catalog/register",
		`{"Node": "dead", "SkipNodeUpdate": true, "Check": {"CheckID": "serfHealth", "Status": "critical"}}`)
	b.do(a.page("network/origin"))
	b.await("main", "nearest", "5.00 ms", "far", "dead", "failed", "2.00 ms")
	b.auditAccessibility("failed-node")

	waiter := a.create("/v1/session/create", `{"Name": "waiter"}`).ID
	holder := a.create("/v1/session/create", `{"Name": "holder"}`).ID
	for _, id := range []string{waiter, holder} {
		a.call("PUT", "/v1/kv/jobs/"+id+"?acquire="+id, "")
	}
	a.call("PUT", "/v1/kv/jobs/.lock", fmt.Sprintf(`{"Limit": 1, "Holders": {%q: true}}`, holder))
	b.do(a.page("sessions"))
	b.await("tbody", "holder", "a slot of", "waiter", "it waits")
	b.auditAccessibility("semaphore")
	a.call("PUT", "/v1/kv/jobs/.lock", fmt.Sprintf(`{"Limit": 1, "Holders": [%q]}`, waiter))
	b.await("tbody", "holder", "it waits", "waiter", "a slot of")

	for i := range 100 {
		a.call("PUT", fmt.Sprintf("/v1/kv/many/%02d?acquire=%s", i, holder), "")
	}
	b.await("main", "all 101")
	b.awaitValue(`String(document.querySelectorAll('tbody tr:first-child a[href*="/key/"]').length)`, "5")
	b.activate("td > a[href*='/sessions/']", "101 locks", "1–100 of 101")
	b.activate("[rel=next]", "many/99", "101–101 of 101")
	b.auditAccessibility("session")

	policy := a.create("/v1/acl/policy", `{"Name": "p"}`)
	a.create("/v1/acl/role", `{"Name": "r", "Policies": [{"Name": "p"}]}`)
	a.create("/v1/acl/token", `{"Description": "Ann", "Roles": [{"Name": "r"}]}`)
	b.do(a.page("acls/policies/" + policy.ID))
	b.activate(".facts a", "Ann", "1–1 of 1")
}

func TestOutageIsNotLive(t *testing.T) {
	server := startAgent(t, "server-1", serverConfig)
	a := startAgent(t, "app-1", fmt.Sprintf(`retry_join = [%q] performance { rpc_hold_timeout = "1s" }`, server.ip+":28301"))
	b := newTab(t, a.url)
	b.do(a.page(""))
	b.await("#freshness", "live")
	server.kill()
	b.await("#no-server", "reaches no server")
	b.await("#freshness", "outage")
	b.auditAccessibility("no-server")
	b.activate("#no-server a", "Agents", "server-1")
}
