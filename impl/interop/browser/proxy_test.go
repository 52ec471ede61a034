package browser

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/security"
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
	b.signInAt(origin)

	b.do(chromedp.Navigate(alerts))
	b.activate("a", "first")
	a.call("PUT", "/v1/kv/k", "second")
	b.await("#value", "second")

	b.do(chromedp.Navigate(alerts))
	b.press("button", kb.Enter)
	b.await("body", "Cross-origin write refused")
	a.await("/v1/kv/?keys", `["k"]`)
}

// tunnel passes requests on to an agent, with the Host header that the browser has sent.
func (a *agent) tunnel() http.Handler {
	return &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.Out.URL.Host = strings.TrimPrefix(a.url, "http://")
		r.Out.URL.Scheme = "http"
	}}
}

func portOf(server *httptest.Server) string { return server.URL[strings.LastIndex(server.URL, ":")+1:] }

func (b *tab) signInAt(origin string) {
	b.t.Helper()
	b.do(chromedp.Navigate(origin + "/ui/dc1/sign-in"))
	b.press("[name=secret]", managementToken+kb.Enter)
	b.await("nav [aria-current]", "Health") // the first page at a further port still has the header of the first port
	b.await("header", "Sign out")
}

func TestTwoTunnelsShareNoSignIn(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig+aclConfig)
	first, second := startSite(t, "tunnels", a.tunnel()), startSite(t, "tunnels", a.tunnel())
	b := newTab(t, "http://tunnels.test:")
	b.signInAt(second)
	b.do(chromedp.Navigate(second + "/ui/dc1/create/"))
	b.paste("[name=name]", "k")
	b.paste("textarea", "mine")

	other := b.newWindow()
	other.signInAt(first)
	other.signOut()
	other.do(chromedp.Navigate("about:blank")) // ends its live updates
	b.activate(".primary", "modify index", "mine")
}

func TestBehindTLSProxy(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig+aclConfig)
	proxy := httptest.NewUnstartedServer(a.tunnel())
	proxy.EnableHTTP2 = true
	proxy.StartTLS()
	t.Cleanup(proxy.Close)
	origin := "https://tribune.test:" + portOf(proxy)
	b := newTab(t, origin)
	b.must(chromedp.Call(b.ctx, security.SetIgnoreCertificateErrors, security.SetIgnoreCertificateErrorsParams{Ignore: true}))

	b.signInAt(origin)
	b.do(chromedp.Navigate(origin + "/ui/dc1/create/"))
	b.paste("[name=name]", "k")
	b.paste("textarea", "first")
	b.activate(".primary", "modify index", "first")
	a.call("PUT", "/v1/kv/k", "second")
	b.await("#value", "second")

	// sentTo reports whether the browser would send the token to a URL.
	sentTo := func(url string) bool {
		found, err := chromedp.Call(b.ctx, network.GetCookies, network.GetCookiesParams{URLs: []string{url}})
		b.must(found, err)
		return slices.ContainsFunc(found.Cookies, func(c *network.Cookie) bool { return c.Value == managementToken })
	}
	if withTLS, without := sentTo(origin+"/ui/"), sentTo("http://tribune.test/ui/"); !withTLS || without {
		t.Errorf("the browser sends the token with TLS: %t, and without: %t; want true and false", withTLS, without)
	}
	b.signOut()
	if sentTo(origin + "/ui/") {
		t.Error("after Sign out, the browser still sends the token, want it gone")
	}
}
