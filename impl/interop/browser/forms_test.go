package browser

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// withAndWithoutScript runs a test twice, in a browser that has signed in to an agent.
func withAndWithoutScript(t *testing.T, test func(a *agent, b *tab, hasScript bool)) {
	for _, hasScript := range []bool{true, false} {
		t.Run(fmt.Sprint("script=", hasScript), func(t *testing.T) {
			a := startAgent(t, "server-1", serverConfig+aclConfig)
			b := newTab(t, "http://127.")
			b.tolerated = []string{"status of 400", "status of 409"}
			b.must(chromedp.Call(b.ctx, emulation.SetScriptExecutionDisabled,
				emulation.SetScriptExecutionDisabledParams{Value: !hasScript}))
			a.signIn(b, managementToken)
			test(a, b, hasScript)
		})
	}
}

// leave evaluates an expression that leaves the page, and waits for the next one. It works without JavaScript too.
func (b *tab) leave(expression string) {
	b.t.Helper()
	b.must(chromedp.Run(b.ctx, chromedp.Evaluate[bool]("window.isLeft = true")))
	_, _ = chromedp.Run(b.ctx, chromedp.Evaluate[bool](expression+", true")) // fails if the page is gone before it returns
	b.awaitValue("typeof isLeft", "undefined")
}

// awaitValue waits until the page has loaded and an expression has a value.
func (b *tab) awaitValue(expression, want string) {
	b.t.Helper()
	eventually(b.t, func() error {
		got, err := chromedp.Run(b.ctx, chromedp.Evaluate[string]("document.readyState === 'complete' ? "+expression+" : 'loading'"))
		if err != nil || got != want {
			return fmt.Errorf("%s = %q, %v; want %q", expression, got, err, want)
		}
		return nil
	})
}

func (b *tab) awaitField(name, want string) {
	b.t.Helper()
	b.awaitValue(fmt.Sprintf("document.querySelector('[name=%s]').value", name), want)
}

// backAfresh goes back, and makes the browser load the page again, as it does by itself after a few minutes.
// A change of a cookie evicts the page from the back/forward cache.
func (b *tab) backAfresh(a *agent) {
	b.t.Helper()
	b.must(chromedp.Call(b.ctx, network.SetCookie,
		network.SetCookieParams{Name: "evict", Value: fmt.Sprint(time.Now().UnixNano()), URL: a.url, HTTPOnly: new(true)}))
	b.leave("history.back()")
}

func (a *agent) wantValue(key, want string) {
	a.t.Helper()
	if got := a.call("GET", "/v1/kv/"+key+"?raw", ""); got != want {
		a.t.Errorf("value of %s = %q, want %q", key, got, want)
	}
}

func TestBackKeepsTextAndFindsConflict(t *testing.T) {
	withAndWithoutScript(t, func(a *agent, b *tab, hasScript bool) {
		a.call("PUT", "/v1/kv/k", "old")
		b.do(a.page("edit/k"))
		b.press("textarea", kb.End+" mine")
		b.activate("nav a", "is passing")
		a.call("PUT", "/v1/kv/k", "theirs")
		for range 2 { // the second time, from the page of the conflict
			b.backAfresh(a)
			b.awaitField("value", "old mine")
			b.activate(".primary", "Not saved", "removes", "theirs", "adds", "old mine")
		}
		a.wantValue("k", "theirs")

		a.call("DELETE", "/v1/kv/k", "")
		b.backAfresh(a)
		b.awaitField("value", "old mine")
		if hasScript {
			b.do(chromedp.Reload())
			b.awaitField("value", "old mine")
		}
		b.activate(".primary", "Not saved", "was deleted")
		b.activate(".primary", "modify index", "old mine")

		// A new policy moves the checkboxes, and the same one must stay checked.
		policy := a.create("/v1/acl/policy", `{"Name": "chosen"}`)
		role := a.create("/v1/acl/role", `{"Name": "r"}`)
		b.do(a.page("acls/roles/" + role.ID + "/edit"))
		b.press("[name=description]", "mine")
		b.press(fmt.Sprintf("[value=%q]", policy.ID), " ")
		b.activate("nav a", "is passing")
		a.create("/v1/acl/policy", `{"Name": "a-first"}`)
		a.create("/v1/acl/role/"+role.ID, `{"Name": "r", "Description": "theirs"}`)
		b.backAfresh(a)
		b.awaitField("description", "mine")
		b.awaitValue("[...document.querySelectorAll(':checked')].map((box) => box.value).join()", policy.ID)
		b.activate(".primary", "Not saved", "policy chosen", "theirs", "mine")
	})
}

func TestSavingAgainAfterBackIsNoDoubleClick(t *testing.T) {
	withAndWithoutScript(t, func(a *agent, b *tab, _ bool) {
		a.call("PUT", "/v1/kv/k", "old")
		b.do(a.page("edit/k"))
		b.press("textarea", kb.End+" mine")
		b.activate(".primary", "modify index", "old mine")
		a.call("PUT", "/v1/kv/k", "theirs")
		b.leave("history.back()")
		b.awaitField("value", "old mine")
		b.activate(".primary", "Not saved", "theirs")
	})
}

func TestReloadOfUntouchedEditorStartsOver(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig)
	a.call("PUT", "/v1/kv/k", "old")
	b := newTab(t, a.url)
	b.do(a.page("edit/k"))
	a.call("PUT", "/v1/kv/k", "theirs")
	b.leave("location.reload()")
	b.awaitValue("document.querySelector('textarea').value + !!document.querySelector('.notice')", "theirsfalse")
	b.press("textarea", kb.End+" mine")
	b.activate(".primary", "modify index", "theirs mine")
}

func TestFormsReturnTheirBytes(t *testing.T) {
	const typed = "a\u200f\u202a\x1b\u0085\u00a0\\u200f"
	a := startAgent(t, "server-1", serverConfig+aclConfig)
	b := newTab(t, a.url)
	b.tolerated = []string{"status of 400", "status of 409", "status of 500"}
	a.signIn(b, managementToken)

	a.call("PUT", "/v1/kv/c/taken?flags=7", "theirs")
	b.do(a.page("create/c/"))
	b.press("[name=name]", "/taken")
	b.paste("textarea", typed)
	b.activate(".primary", "Not saved", "another name", "bidirectional", "theirs")
	b.auditAccessibility("name-exists")
	b.press("[name=name]", kb.End+" ")
	b.activate(".primary", "Saving failed")
	b.press("[name=name]", kb.End+kb.Backspace+"2")
	b.activate(".primary", "flags\n0")
	a.wantValue("c/taken", "theirs")
	a.wantValue("c/taken2", typed)

	b.activate("#edit", "Save")
	b.paste("textarea", typed)
	b.activate(".primary", "modify index")
	a.wantValue("c/taken2", typed+typed)

	b.do(a.page("acls/tokens/create"))
	b.paste("[name=description]", typed)
	b.press("[name=lifetime]", "long")
	b.activate(".primary", "Saving failed")
	b.awaitField("description", typed)
}

// TestDoubleClick sends each form twice. A proxy holds back the first response until the second request has come.
func TestDoubleClick(t *testing.T) {
	withAndWithoutScript(t, func(a *agent, b *tab, _ bool) {
		target, err := url.Parse(a.url)
		b.must(nil, err)
		agent := httputil.NewSingleHostReverseProxy(target)
		var posts atomic.Int64
		handled := make(chan bool, 1)
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodPost || posts.Add(1)%2 == 0 {
				agent.ServeHTTP(w, r)
				return
			}
			agent.ServeHTTP(httptest.NewRecorder(), r)
			handled <- true
			<-r.Context().Done()
		}))
		defer proxy.Close()
		defer proxy.CloseClientConnections()
		open := func(path string) { b.do(chromedp.Navigate(proxy.URL + "/ui/dc1/" + path)) }
		// submitTwice uses the keyboard, since the script would drop the second half of a double click.
		submitTwice := func(selector string, texts ...string) {
			b.t.Helper()
			b.press(selector, kb.Enter)
			<-handled
			b.do(chromedp.KeyEvent(kb.Enter))
			b.await("main", texts...)
		}
		b.must(chromedp.Call(b.ctx, network.SetCookie,
			network.SetCookieParams{Name: tokenCookie, Value: managementToken, URL: proxy.URL}))

		open("create/a/")
		b.press("[name=name]", "k")
		submitTwice(".primary", "modify index")
		open("edit/a/k")
		b.press("textarea", "new")
		submitTwice(".primary", "modify index", "new")
		open("delete-folder/a/")
		submitTwice(".danger", "There are none")

		open("acls/policies/create")
		b.press("[name=name]", "p")
		submitTwice(".primary", "used by")
		b.activate("#actions a:last-child", "cannot be undone")
		submitTwice(".danger", "global-management")

		open("acls/tokens/create")
		b.press("[name=description]", "deploy")
		submitTwice(".primary", "Token created", "Secret ID")
		if n := strings.Count(a.call("GET", "/v1/acl/tokens", ""), "deploy"); n != 1 {
			b.t.Errorf("a double click created %d tokens, want 1", n)
		}
	})
}

func TestSignOutEndsLiveUpdatesOfOtherWindows(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig+aclConfig)
	a.call("PUT", "/v1/kv/k", "first")
	b := newTab(t, a.url)
	b.tolerated = []string{"status of 403"}
	a.signIn(b, managementToken)
	other := b.newWindow()
	other.do(a.page("key/k"))
	other.await("#freshness", "live")

	b.signOut()
	a.call("PUT", "/v1/kv/k", "second")
	other.await("main", "Not allowed")
	other.await("header", "Sign in")
}
