package browser

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func TestReloadRevivesNoToken(t *testing.T) {
	withAndWithoutScript(t, func(a *agent, b *tab, _ bool) {
		b.tolerated = append(b.tolerated, "net::ERR_")
		b.do(a.page("acls/tokens/create"))
		b.paste("[name=description]", "revoked")
		b.activate(".primary", "Token created")
		b.activate("#done", "revoked")
		b.activate("#actions a:last-child", "cannot be undone")
		b.activate(".danger", "Tokens")

		a.kill() // only the browser can now know the form
		a.start()
		a.await("/v1/status/leader", "28300")
		b.leave("history.go(-3)")
		b.do(chromedp.Reload())
		b.await("main", "This form has already created the token")
		if tokens := a.call("GET", "/v1/acl/tokens", ""); strings.Contains(tokens, "revoked") {
			b.t.Errorf("after the reload, the tokens are %s, want the deleted one gone", tokens)
		}
	})
}

func TestBackKeepsTextAfterAgentWasDown(t *testing.T) {
	withAndWithoutScript(t, func(a *agent, b *tab, _ bool) {
		b.tolerated = append(b.tolerated, "net::ERR_")
		a.call("PUT", "/v1/kv/k", "")
		for page, field := range map[string]string{"edit/k": "value", "acls/policies/create": "name"} {
			b.do(a.page(page))
			b.paste("[name="+field+"]", "mine")
			a.kill()
			b.press(".primary", kb.Enter)
			b.awaitValue("location.protocol", "chrome-error:")
			a.start()
			a.await("/v1/status/leader", "28300")
			b.leave("history.back()")
			b.awaitField(field, "mine")
			b.activate(".primary", "Delete")
		}
	})
}

func TestSigningInKeepsText(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig+aclConfig)
	b := newTab(t, a.url)
	b.tolerated = []string{"status of 403"}
	b.do(a.page("create/"))
	b.paste("[name=name]", "k")
	b.paste("textarea", "mine")
	b.activate(".primary", "Saving failed")
	b.paste("textarea", " too")
	b.activate("header a[href*=sign-in]", "Secret ID")
	b.press("[name=secret]", "wrong"+kb.Enter)
	b.await("main", "Signing in failed")
	b.press("[name=secret]", managementToken+kb.Enter)
	b.await("header", "Sign out")
	b.awaitField("value", "mine too")
	b.activate(".primary", "modify index", "mine too")
}
