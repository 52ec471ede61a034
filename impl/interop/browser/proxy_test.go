package browser

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// startSite starts a web server, and returns its origin with the host NAME.test. Browsers trust a loopback address
// like HTTPS, and send it the header Sec-Fetch-Site, which a real site on plain HTTP does not get.
func startSite(t *testing.T, name string, handler http.Handler) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return strings.Replace(server.URL, "127.0.0.1", name+".test", 1)
}

// TestBehindProxy signs in through a proxy that replaces the Host header, as nginx does by default. Then it
// follows a link, and submits a form, on another site.
func TestBehindProxy(t *testing.T) {
	proxy := http.NewServeMux()
	origin := startSite(t, "site-tribune", proxy)
	a := startAgent(t, "server-1", serverConfig+aclConfig+fmt.Sprintf("http_config { allow_write_origins = [%q] }", origin))
	proxy.Handle("/", &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.Out.Host = strings.TrimPrefix(a.url, "http://")
		r.Out.URL.Host = r.Out.Host
		r.Out.URL.Scheme = "http"
	}})
	alerts := startSite(t, "site-alerts", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `<!doctype html><a href="%[1]s/ui/dc1/key/k">Open</a>
			<form method="post" action="%[1]s/ui/dc1/create/"><button name="name" value="planted">Send</button></form>`, origin)
	}))
	a.call("PUT", "/v1/kv/k", "first")

	b := newTab(t, "http://site-")
	b.tolerated = []string{"status of 403", "favicon.ico"}
	b.do(chromedp.Navigate(origin + "/ui/dc1/sign-in"))
	b.press("[name=secret]", managementToken+kb.Enter)
	b.await("header", "Sign out")

	b.do(chromedp.Navigate(alerts))
	b.activate("a", "first")
	a.call("PUT", "/v1/kv/k", "second")
	b.await("#value", "second")

	b.do(chromedp.Navigate(alerts))
	b.press("button", kb.Enter)
	b.await("body", "Cross-origin write refused")
	a.await("/v1/kv/?keys", `["k"]`)
}

// During a rolling upgrade, a load balancer can pair this release's script with a page that has no epoch.
func TestPageWithoutEpochIsNoSignOut(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig)
	oldPage := strings.Replace(a.call("GET", "/ui/dc1/create/", ""), ` data-epoch=""`, "", 1)
	proxy := http.NewServeMux()
	proxy.HandleFunc("/old", func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, oldPage) })
	proxy.Handle("/", &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.Out.Host = strings.TrimPrefix(a.url, "http://")
		r.Out.URL.Host = r.Out.Host
		r.Out.URL.Scheme = "http"
	}})
	origin := startSite(t, "site-tribune", proxy)

	b := newTab(t, origin)
	b.do(chromedp.Navigate(origin + "/ui/dc1/create/"))
	b.execute(`window.windows = new BroadcastChannel('sign-in ' + location.origin + '/ui/ui.js');
		window.epochs = [];
		windows.onmessage = ({data}) => epochs.push(data.epoch ?? 'none');`)
	other := b.newWindow()
	other.do(chromedp.Navigate(origin + "/old"))
	other.do(chromedp.Navigate(origin + "/ui/dc1/create/"))
	b.awaitValue("JSON.stringify(window.epochs ?? 'reloaded')", `[""]`)
}
