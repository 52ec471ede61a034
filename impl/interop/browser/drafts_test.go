package browser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// newWindow opens another window of the same browser.
func (b *tab) newWindow() *tab {
	b.t.Helper()
	ctx, closeWindow := chromedp.NewContext(b.ctx)
	b.t.Cleanup(closeWindow)
	other := &tab{t: b.t, ctx: ctx}
	other.must(chromedp.Call(ctx, emulation.SetFocusEmulationEnabled, emulation.SetFocusEmulationEnabledParams{Enabled: true}))
	return other
}

func (b *tab) signOut() {
	b.t.Helper()
	b.leave("document.querySelector('#sign-out button').click()")
	b.await("header", "Sign in")
}

// paste appends a text to a field.
func (b *tab) paste(selector, text string) {
	b.t.Helper()
	b.press(selector, kb.End)
	b.must(chromedp.Call(b.ctx, input.InsertText, input.InsertTextParams{Text: text}))
}

// keptText is an expression for all that a page shows or a script can read: its text, its fields and the storage.
const keptText = `JSON.stringify([document.body.innerText, history.state, sessionStorage, localStorage,
	[...document.querySelectorAll('input, textarea')].map((field) => field.value)])`

func (b *tab) wantNoTraceOf(secret, place string) {
	b.t.Helper()
	kept, err := chromedp.Run(b.ctx, chromedp.Evaluate[string](keptText))
	b.must(kept, err)
	if strings.Contains(kept, secret) {
		b.t.Errorf("%s has %s, want no %q", place, kept, secret)
	}
}

func TestSignOutForgetsTheHistory(t *testing.T) {
	withAndWithoutScript(t, func(a *agent, b *tab, hasScript bool) {
		const secret = "hunter2"
		b.tolerated = append(b.tolerated, "status of 403")
		a.call("PUT", "/v1/kv/edited", "")
		first, err := chromedp.Run(b.ctx, chromedp.Evaluate[int]("history.length"))
		b.must(first, err)

		b.do(a.page("create/"))
		b.paste("[name=name]", "saved")
		b.paste("textarea", secret)
		b.activate(".primary", "modify index", secret)
		b.do(a.page("edit/edited"))
		b.paste("textarea", secret)
		b.leave("location.assign('../acls/tokens/create')")
		b.paste("[name=description]", secret)
		b.paste("[name=lifetime]", "long")
		b.activate(".primary", "Saving failed")
		b.signOut()

		last, err := chromedp.Run(b.ctx, chromedp.Evaluate[int]("history.length"))
		b.must(last, err)
		for steps := 1; steps < last-first; steps++ {
			b.leave("history.back()")
			if !hasScript && steps == 1 { // the browser offers to send the refused form again
				b.do(chromedp.Reload())
			}
			b.wantNoTraceOf(secret, fmt.Sprintf("the page %d steps before Sign out", steps))
		}
		b.await("h1", "New key")
	})
}

func TestOnlySignOutEmptiesOtherWindows(t *testing.T) {
	const secret = "hunter2"
	a := startAgent(t, "server-1", serverConfig+aclConfig)
	b := newTab(t, a.url)
	editor, newToken := b.newWindow(), b.newWindow()
	editor.do(a.page("create/"))
	editor.paste("textarea", secret)
	a.signIn(b, managementToken)

	newToken.do(a.page("acls/tokens/create"))
	newToken.paste("[name=description]", secret)
	newToken.activate(".primary", "Token created", secret)
	editor.awaitField("value", secret)

	b.do(a.page(""))
	b.signOut()
	for _, window := range []*tab{editor, newToken} {
		window.awaitValue(fmt.Sprintf("String(%s.includes(%q))", keptText, secret), "false")
	}

	// The browser has now signed out once, and must still keep new drafts.
	editor.await("h1", "New key")
	editor.awaitValue("document.querySelector('[name=name]').autocomplete", "off") // suggestions outlast Sign out
	editor.paste("textarea", "later")
	editor.leave("location.reload()")
	editor.awaitField("value", "later")
}

func TestRefusedFormKeepsItsInput(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig+aclConfig)
	b := newTab(t, a.url)
	b.tolerated = []string{"status of 4"}
	a.signIn(b, managementToken)
	for _, key := range []string{"changed", "deleted", "k"} {
		a.call("PUT", "/v1/kv/"+key, "")
	}
	policy := a.create("/v1/acl/policy", `{"Name": "p"}`).ID
	role := a.create("/v1/acl/role", `{"Name": "r"}`).ID
	token := a.create("/v1/acl/token", `{}`).AccessorID
	request := func(method, path, body string) func() {
		return func() { a.call(method, path, body) }
	}
	setCookie := func(name, value string) func() {
		return func() {
			b.must(chromedp.Call(b.ctx, network.SetCookie,
				network.SetCookieParams{Name: name, Value: value, URL: a.url, Path: "/ui/"}))
		}
	}

	for _, c := range []struct {
		page, field string
		spoil       func() // makes the agent refuse the form
		refusal     string
	}{
		{"edit/changed", "value", request("PUT", "/v1/kv/changed", "theirs"), "Another version"},
		{"edit/deleted", "value", request("DELETE", "/v1/kv/deleted", ""), "was deleted"},
		{"create/", "value", func() { b.paste("[name=name]", "k") }, "name exists"},
		{"create/a/", "value", func() { b.paste("[name=name]", "a\u00a0b") }, "no-break space"},
		{"acls/policies/" + policy + "/edit", "rules", func() {}, "line 1"},
		{"acls/roles/" + role + "/edit", "description", request("DELETE", "/v1/acl/role/"+role, ""), "does not exist"},
		{"acls/tokens/" + token + "/edit", "description", request("PUT", "/v1/acl/token/"+token, `{"Description": "theirs"}`), "Not saved"},
		{"edit/k", "value", setCookie(formCookie, "other"), "form has expired"}, // that page has no editor
		{"edit/k", "value", setCookie(tokenCookie, "expired"), "Sign in from a new window"},
	} {
		t.Logf("%s: %s", c.page, c.refusal)
		field := "[name=" + c.field + "]"
		b.do(a.page(c.page))
		b.paste(field, "mine")
		c.spoil()
		b.activate(".primary", c.refusal)
		b.leave("document.querySelector('nav a').click()")
		b.leave("history.back()")
		b.awaitField(c.field, "mine")

		if c.refusal == "form has expired" {
			continue // Back has renewed it
		}
		b.leave("document.querySelector('.primary').click()")
		b.await("main", c.refusal)
		b.paste(field, " too")
		b.leave("location.reload()")
		b.awaitField(c.field, "mine too")
	}

	// The last form could not read its key, so it must replace nothing unseen.
	a.signIn(b.newWindow(), managementToken)
	b.activate(".primary", "Not saved", "adds", "mine too")
	b.activate(".primary", "modify index", "mine too")
}

// A form that is refused for an expired sign-in lists only the checked boxes. Its draft must keep the others.
func TestRefusedFormKeepsARevocation(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig+aclConfig)
	b := newTab(t, a.url)
	b.tolerated = []string{"status of 4"}
	a.signIn(b, managementToken)
	policy := a.create("/v1/acl/policy", `{"Name": "revoked"}`).ID
	token := a.create("/v1/acl/token", `{"Policies": [{"ID": "`+policy+`"}]}`).AccessorID
	box := `[name="policy:` + policy + `"]`
	b.do(a.page("acls/tokens/" + token + "/edit"))
	b.press(box, " ")
	b.must(chromedp.Call(b.ctx, network.SetCookie,
		network.SetCookieParams{Name: tokenCookie, Value: "expired", URL: a.url, Path: "/ui/"}))
	b.activate(".primary", "Sign in from a new window")

	a.signIn(b.newWindow(), managementToken)
	b.leave("location.reload()")
	b.awaitValue(fmt.Sprintf("String(document.querySelector(%q).checked)", box), "false")
}

// A form that could not be read has no checkboxes. Their old draft must not grant what the conflict does not list.
func TestConflictShowsWhatItWouldSave(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig+aclConfig)
	b := newTab(t, a.url)
	b.tolerated = []string{"status of 4"}
	a.signIn(b, managementToken)
	policy := a.create("/v1/acl/policy", `{"Name": "revoked"}`).ID
	token := a.create("/v1/acl/token", `{"Policies": [{"ID": "`+policy+`"}]}`).AccessorID
	b.do(a.page("acls/tokens/" + token + "/edit"))
	b.paste("[name=description]", "mine")
	b.must(chromedp.Call(b.ctx, network.SetCookie,
		network.SetCookieParams{Name: tokenCookie, Value: "expired", URL: a.url, Path: "/ui/"}))
	a.call("PUT", "/v1/acl/token/"+token, `{"Description": "theirs"}`)
	b.leave("location.reload()")

	a.signIn(b.newWindow(), managementToken)
	b.activate(".primary", "Not saved")
	b.awaitField("description", "mine")
	b.awaitValue("String(document.querySelectorAll('[type=checkbox]:checked').length)", "0")
}

func TestBackToRefusedFormsWithoutEditor(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig+aclConfig)
	b := newTab(t, a.url)
	b.tolerated = []string{"status of 4"}
	leaveAndReturn := func(texts ...string) {
		t.Helper()
		b.leave("document.querySelector('nav a').click()")
		b.leave("history.back()")
		b.await("main", texts...)
	}
	b.do(a.page("sign-in"))
	b.press("[name=secret]", "wrong"+kb.Enter)
	b.await("main", "Signing in failed")
	leaveAndReturn("Secret ID")
	a.signIn(b, managementToken)

	a.call("PUT", "/v1/kv/a/k", "old")
	b.do(a.page("key/a/k"))
	evaluate[bool](b, "(stale = document.querySelector('main form').cloneNode(true), true)") // spared by live updates
	a.call("PUT", "/v1/kv/a/k", "new")
	b.leave("document.body.appendChild(stale).submit()")
	b.await("main", "was not deleted")
	leaveAndReturn("modify index", "new")

	b.do(a.page("delete-folder/a/"))
	a.call("PUT", "/v1/kv/a/other", "")
	b.activate(".danger", "Not deleted")
	leaveAndReturn("2 keys")
}
