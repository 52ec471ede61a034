package browser

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// TestGrantAccess creates a policy, a role and a token without JavaScript, and then works with that token.
func TestGrantAccess(t *testing.T) {
	a := startAgent(t, "server-1", serverConfig+aclConfig+`log_level = "trace"`)
	for _, key := range []string{"app/a", "app/sub/b", "app2/a", "payroll"} {
		a.call("PUT", "/v1/kv/"+key, "old")
	}
	b := newTab(t, a.url)
	b.tolerated = []string{"status of 403", "status of 400", "status of 409"}
	b.must(chromedp.Call(b.ctx, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true}))
	a.signIn(b, managementToken)

	b.do(a.page("acls/policies"))
	b.activate("#actions a", "New policy", "Save")
	b.press("[name=name]", " app ")
	b.press("[name=rules]", `key_prefix "app/" { policy = "write" }`+kb.Enter+`key_prefix "app2/" { policy = "read"`)
	b.activate(".primary", "Saving failed", "line 2")
	b.press("[name=rules]", kb.ArrowDown+kb.End+"}")
	b.activate(".primary", "used by", `"app/"`, `"app2/"`)

	b.do(a.page("acls/roles/create"))
	b.press("[name=name]", "developer")
	b.press("[name^=policy]", " ") // the first in the alphabet
	b.press("[name=service-identities]", "web"+kb.Enter+"db:dc2")
	b.activate(".primary", "service db:dc2", "What it grants", "app2/", "web-sidecar-proxy")

	b.do(a.page("acls/tokens/create"))
	b.press("[name^=role]", " ")
	b.activate(".primary", "Token created")
	secret, err := chromedp.Run(b.ctx, chromedp.Evaluate[string]("document.querySelector('#secret').innerText"))
	b.must(secret, err)
	eventually(t, func() error { // at first, a reload counts as a double click
		b.do(chromedp.Reload())
		page, err := chromedp.Run(b.ctx, chromedp.Evaluate[string]("document.body.innerText"))
		if !strings.Contains(page, "already created") {
			time.Sleep(time.Second)
			return fmt.Errorf("the reloaded page of the secret = %q, %v; want that the token is already created", page, err)
		}
		return nil
	})

	a.signIn(b, " "+secret+" ")
	b.do(a.page("edit/app/a"))
	b.press("textarea", kb.End+"er")
	b.activate(".primary", "modify index", "older")
	b.do(a.page("edit/app2/a"))
	b.activate(".primary", "Saving failed", "key:write")
	b.do(a.page("delete-folder/app2/"))
	b.activate(".danger", "Not allowed")
	for _, path := range []string{"key/payroll", "acls/tokens"} {
		b.do(a.page(path))
		b.await("main", "Not allowed")
	}
	b.do(a.page("kv/app/"))
	b.activate("#delete", "2 keys", "0 are locked")
	b.activate(".danger", "app2/")
	a.await("/v1/kv/?keys", `["app2/a","payroll"]`)

	a.kill()
	b.mu.Lock()
	defer b.mu.Unlock()
	for place, text := range map[string]string{"the agent's log": a.log.String(), "the browser's URLs": fmt.Sprint(b.requests)} {
		if strings.Contains(text, secret) {
			t.Errorf("the new secret is in %s, want it only on the page:\n%s", place, text)
		}
	}
}
