package agent_test

import (
	"cmp"
	"fmt"
	"html"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/sim/simnet"
)

const (
	uiEnabled = `ui_config { enabled = true }`
	aclPages  = "/ui/dc1/acls/"
)

// visitor returns a browser that sends a token, as behind a proxy that sets it.
func (s aclAgent) visitor(secret string) *browser {
	b := s.browser(s.agent)
	b.header.Set("X-Consul-Token", secret)
	return b
}

// withACLBrowser runs a test with a single server, and a browser that has the management token.
func withACLBrowser(t *testing.T, test func(aclAgent, *browser), settings ...string) {
	withACLs(t, func(w *aclWorld) {
		s := w.server(1, append(settings, uiEnabled)...)
		test(s, s.visitor(root))
	})
}

func (b *browser) wantAbsent(p webPage, text string) {
	b.Helper()
	if strings.Contains(p.body, text) {
		b.Errorf("%s %s =\n%s\nwant no %q in it", p.Request.Method, p.Request.URL, p.body, text)
	}
}

func TestUICreatePolicy(t *testing.T) {
	withACLBrowser(t, func(_ aclAgent, b *browser) {
		const create = aclPages + "policies/create"
		const mistake = "\ufeff# keys\r\nkey \"a\" { policy = \"rw\" }\r\n"
		failed := b.expect("POST", create, b.open(create).form("name", "web", "description", "mine", "rules", mistake), 400,
			"line 2", `2 | key "a"`, `value="web"`, "mine</textarea>", "# keys\nkey \"a\" { policy = \"rw\" }\n</textarea>")

		longComment := "#" + strings.Repeat("x", 100_000) // far above the limit of a key's value
		b.expect("POST", create, failed.form("name", "\ufeff web ", "rules", "\ufeffacl = \"read\"\r\n"+longComment), 200)
		b.open("/v1/acl/policy/name/web", `acl = \"read\"\n#xxx`)
	}, "limits { kv_max_value_size = 100 }")
}

func TestUIEditKeepsOtherFields(t *testing.T) {
	withACLBrowser(t, func(s aclAgent, b *browser) {
		const policyFields = `"Description":"a\u001b\nb","Rules":"# c\racl = \"read\"\r\n","Datacenters":["dc7"]`
		policy := s.admin(`PUT /v1/acl/policy {"Name":"p",%s}`, policyFields).ID
		edit := aclPages + "policies/" + policy + "/edit"
		page := b.open(edit, "a\x1b\nb</textarea>", "# c\nacl = \"read\"\n</textarea>", "dc7")
		b.expect("POST", edit, page.form("name", "q", "description", "a\x1b\r\nb", "rules", "# c\r\nacl = \"read\"\r\n"), 200)
		b.open("/v1/acl/policy/"+policy, `"Name":"q"`, policyFields)

		const identities = `"ServiceIdentities":[{"ServiceName":"web","Datacenters":["dc7"]}],` +
			`"NodeIdentities":[{"NodeName":"n","Datacenter":"dc1"}]`
		const template = `"TemplateName":"builtin/service","TemplateVariables":{"name":"db"}`
		const grants = identities + `,"TemplatedPolicies":[{` + template + `}]`
		role := s.admin(`PUT /v1/acl/role {"Name":"r",%s}`, grants).ID
		edit = aclPages + "roles/" + role + "/edit"
		b.expect("POST", edit, b.open(edit).form("name", "s", "policy", policy), 200)
		b.open("/v1/acl/role/"+role, `"Name":"s"`, policy, identities, template)

		token := s.admin(`PUT /v1/acl/token {"ExpirationTTL":"1h","Policies":[{"ID":%q}],%s}`, policy, grants)
		edit = aclPages + "tokens/" + token.AccessorID + "/edit"
		b.expect("POST", edit, b.open(edit, policy+`" checked`).form("description", "new", "role", role), 200)
		stored := b.open("/v1/acl/token/"+token.AccessorID, token.SecretID, "new", identities, template, role, "ExpirationTime")
		b.wantAbsent(stored, policy)
	})
}

func TestUIEditsIdentities(t *testing.T) {
	withACLBrowser(t, func(s aclAgent, b *browser) {
		const create = aclPages + "tokens/create"
		form := b.open(create).form("service-identities", "web", "node-identities", "n1")
		ids := uuidPattern.FindAllString(b.expect("POST", create, form, 200, `id="secret"`).body, 2)
		holder := s.visitor(ids[0])
		const register = `{"Node": "n1", "Address": "10.9.9.9", "Service": {"Service": "web"}}`
		holder.expect("PUT", "/v1/catalog/register", register, 200)

		edit := aclPages + "tokens/" + ids[1] + "/edit"
		form = b.open(edit, "web</textarea>", "n1:dc1</textarea>").form("service-identities", "web:dc2", "node-identities", "")
		b.wantAbsent(b.expect("POST", edit, form, 200, "service web:dc2"), "n1")
		holder.expect("PUT", "/v1/catalog/register", register, 403)
	})
}

// TestUIEditConflicts runs in a secondary datacenter too, whose replicas have other indexes than the originals.
func TestUIEditConflicts(t *testing.T) {
	for name, settings := range map[string]string{
		"primary":           "",
		"secondary":         secondaryDC,
		"token replication": secondaryDC + " acl { enable_token_replication = true }",
	} {
		t.Run(name, func(t *testing.T) {
			withACLs(t, func(w *aclWorld) {
				w.server(1)
				s := w.server(2, uiEnabled, settings)
				checkEditConflict(s, "policy", "policies", `"Name":"p"`)
				checkEditConflict(s, "role", "roles", `"Name":"r"`)
				checkEditConflict(s, "token", "tokens", `"Local":false`)
				if name != "secondary" {
					checkEditConflict(s, "token", "tokens", `"Local":true`)
				}
			})
		})
	}
}

func TestUIConflictMarksRevokedPolicy(t *testing.T) {
	withACLBrowser(t, func(s aclAgent, b *browser) {
		token := s.grant("admin", `acl = "write"`)
		edit := aclPages + "tokens/" + token.AccessorID + "/edit"
		form := b.open(edit).form("description", "mine", "policy", token.ID)
		s.admin(`PUT /v1/acl/token/%s {}`, token.AccessorID)
		conflict := b.expect("POST", edit, form, 409, "adds</b> <code>policy admin<", "saving adds it")
		b.expect("POST", edit, conflict.form("description", "mine"), 200)
		b.wantAbsent(b.open("/v1/acl/token/"+token.AccessorID, "mine"), token.ID)
	})
}

// checkEditConflict creates an object with a field, and changes and deletes it while its form is open.
func checkEditConflict(s aclAgent, kind, list, field string) {
	b := s.visitor(root)
	created := s.admin("PUT /v1/acl/%s {%s}", kind, field)
	id := created.ID + created.AccessorID // one of them is empty
	apiPath := "/v1/acl/" + kind + "/" + id
	page := fmt.Sprintf("/ui/%s/acls/%s/%s", s.agent.Config().Datacenter, list, id)
	input := []string{"name", "n", "description", "mine"}

	form := b.open(page + "/edit")
	s.admin(`PUT %s {%s,"Description":"theirs"}`, apiPath, field)
	form = b.expect("POST", page+"/edit", form.form(input...), 409, "Not saved", "mine", "Stored version", "theirs")
	b.open(apiPath, "theirs")
	b.expect("POST", page+"/edit", form.form(input...), 200)
	b.open(apiPath, "mine")

	b.expect("POST", page+"/delete", b.open(page+"/delete").form(), 200)
	time.Sleep(11 * time.Second) // or the same form would count as a double click
	missing := s.send(root, "GET "+apiPath).status
	b.expect("POST", page+"/edit", form.form(input...), missing, "does not exist", "mine")
	b.open(form.Request.URL.Path+"?index=1", "changed or deleted", "<textarea") // as after Back
}

func TestUIChangesACLsOnlyInOwnDatacenter(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		b := w.server(1, uiEnabled).visitor(root)
		w.server(2, secondaryDC)
		b.open("/ui/dc2/acls/tokens", `href="/ui/dc1/acls/tokens">Manage in dc1`)
		form := b.open(aclPages+"tokens/create").form("local", "true")
		b.expect("POST", "/ui/dc2/acls/tokens/create", form, 400, "use an agent of dc2")
	})
}

func TestUIShowsSecretOnce(t *testing.T) {
	withACLBrowser(t, func(s aclAgent, b *browser) {
		const create = aclPages + "tokens/create"
		form := b.open(create).form("lifetime", "3 days", "local", "true", "policy", api.ACLReadOnlyPolicyID)
		failed := b.expect("POST", create, form, 400,
			"720h", api.ACLReadOnlyPolicyID+`" checked`, `value="3 days"`, `value="true" checked`)

		form = failed.form("description", "deploy", "lifetime", " 72h ", "local", "true")
		created := b.expect("POST", create, form, 200, `id="secret"`)
		ids := uuidPattern.FindAllString(created.body, 2)
		secret, accessor := ids[0], ids[1]
		s.visitor(secret).open("/v1/acl/token/self", "deploy", `"Local":true`, "ExpirationTime")
		envelope := fmt.Sprint(created.Request.URL, created.Header)
		if strings.Contains(envelope, secret) || created.Header.Get("Cache-Control") != "no-store" {
			b.Errorf("POST %s: URL and header = %s, want no secret, and Cache-Control: no-store", create, envelope)
		}

		b.expect("POST", create, form, 200, secret) // a double click
		s.visitor(root).expect("POST", create, form, 403)
		time.Sleep(11 * time.Second)
		reloaded := b.expect("POST", create, form, 409, "already created the token "+accessor)
		b.wantAbsent(reloaded, secret)
		for _, page := range []string{"", "/edit", "/delete"} {
			b.wantAbsent(b.open(aclPages+"tokens/"+accessor+page), secret)
		}
		b.expect("POST", create, reloaded.form(), 200, "Token created")
	})
}

func TestUIDeletionNamesUsers(t *testing.T) {
	const publicKey = "-----BEGIN PUBLIC KEY-----\nMCowBQYDK2VwAyEAGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE=\n-----END PUBLIC KEY-----"
	withACLBrowser(t, func(s aclAgent, b *browser) {
		direct := s.grant("admin", `acl = "write"`)
		role := s.admin(`PUT /v1/acl/role {"Name":"operators","Policies":[{"Name":"admin"}]}`)
		ann := s.admin(`PUT /v1/acl/token {"Description":"Ann","Roles":[{"Name":"operators"}]}`)
		s.admin(`PUT /v1/acl/auth-method {"Name":"sso","Type":"jwt","Config":{"JWTValidationPubKeys":[%q]}}`, publicKey)
		s.admin(`PUT /v1/acl/binding-rule {"AuthMethod":"sso","BindType":"role","BindName":"operators"}`)
		deletePolicy := aclPages + "policies/" + direct.ID + "/delete"
		deleteRole := aclPages + "roles/" + role.ID + "/delete"
		deleteAnn := aclPages + "tokens/" + ann.AccessorID + "/delete"

		b.wantAbsent(b.open(deletePolicy, "1 role", "operators", "2 tokens", direct.AccessorID), "own token")
		b.wantAbsent(b.open(deleteRole, "1 token", "Ann", "1 binding rule", "sso"), "own token")
		b.wantAbsent(b.open(deleteAnn, "Ann"), "own token")
		editAnn := strings.TrimSuffix(deleteAnn, "delete") + "edit"
		b.wantAbsent(b.open(editAnn, "Ann"), "own token")

		b = s.visitor(ann.SecretID)
		b.open(deleteAnn, "This is your own token")
		b.open(editAnn, "This is your own token")
		b.open(deleteRole, "Your own token uses this role")
		page := b.open(deletePolicy, "Your own token uses this policy")
		for range 20 {
			s.admin("PUT /v1/acl/token/%s/clone", direct.AccessorID)
		}
		page = b.expect("POST", deletePolicy, page.form(), 409, "Not deleted", "22 tokens", "and 2 more")
		b.expect("POST", deletePolicy, page.form(), 200, "requires the permission acl:read")

		b = s.visitor(root)
		b.wantAbsent(b.open(aclPages+"policies/"+api.ACLManagementPolicyID, "Edit"), "Delete")
		b.wantAbsent(b.open(aclPages+"auth-methods/sso"), "Edit")
		b.expect("POST", aclPages+"auth-methods/sso/delete", "", 405)
	})
}

// TestUIChangesNothingUnlessAllowed follows all links, and sends each form that it finds in ways that must fail:
// as a GET, from another site, without the form's token, and with an ACL token that may only read.
func TestUIChangesNothingUnlessAllowed(t *testing.T) {
	const signIn = "/ui/dc1/sign-in" // its form needs no permission
	links := regexp.MustCompile(`href="(/ui/dc1/[^"?]*)"`)
	actions := regexp.MustCompile(`method="post"(?: action="(.*?)")?`)
	withACLBrowser(t, func(s aclAgent, admin *browser) {
		s.admin("PUT /v1/kv/app/k?acquire=%s", admin.createSession())
		s.admin(`PUT /v1/acl/policy {"Name":"p"}`)
		s.admin(`PUT /v1/acl/role {"Name":"r"}`)
		reader := s.visitor(s.admin(`PUT /v1/acl/token {"Policies":[{"ID":%q}]}`, api.ACLReadOnlyPolicyID).SecretID)
		otherSite := s.visitor(root)
		otherSite.client = admin.client
		otherSite.header.Set("Origin", "http://other.example")
		state := func() (all string) {
			for _, path := range []string{"kv/?recurse", "session/list", "acl/policies", "acl/roles", "acl/tokens"} {
				all += admin.open("/v1/" + path).body
			}
			return all
		}
		before := state()

		input := []string{"name", "changed", "description", "changed", "value", "changed"}
		queue := []string{"/ui/dc1/"}
		forms := 0
		for i := 0; i < len(queue); i++ {
			page := admin.open(queue[i])
			for _, match := range links.FindAllStringSubmatch(page.body, -1) {
				if link := html.UnescapeString(match[1]); !slices.Contains(queue, link) && link != signIn {
					queue = append(queue, link)
				}
			}
			for _, match := range actions.FindAllStringSubmatch(page.body, -1) {
				forms++
				action, _, _ := strings.Cut(cmp.Or(match[1], queue[i]), "?")
				admin.send("GET", action+"?"+page.form(input...), "").Body.Close()
				admin.expect("POST", action, page.form("form-token", "guess"), 403, "has expired")
				otherSite.expect("POST", action, page.form(input...), 403, "Cross-origin")
				reader.expect("POST", action, reader.open(queue[i]).form(input...), 403, "lacks permission")
			}
			if after := state(); after != before {
				s.Fatalf("state after %s and its forms = %s, want it unchanged: %s", queue[i], after, before)
			}
		}
		if forms < 20 {
			s.Errorf("the pages %q have %d forms, want at least 20", queue, forms)
		}
	})
}

func TestUIExplainsUnverifiedToken(t *testing.T) {
	const hint = "unable to verify your token"
	withACLs(t, func(w *aclWorld) {
		server := w.server(1, uiEnabled)
		second := w.server(2, joinServer1)
		client := w.client(3, uiEnabled)
		time.Sleep(time.Minute) // until the second server votes
		b := client.visitor(anonymous)
		b.wantAbsent(b.open("/ui/dc1/cluster", "none that you may read"), hint)

		w.close(second.agent)
		time.Sleep(time.Minute)
		b = client.visitor(root)
		b.open("/ui/dc1/cluster", hint, "A server can answer")
		b.open("/ui/dc1/events", hint)

		server.labMachine.Enter()
		b = server.visitor(root)
		b.wantAbsent(b.open("/ui/dc1/cluster", "has no leader", `id="agents"`, "m3"), hint)
	})
}

func TestUISigningOutOrInEndsStreams(t *testing.T) {
	withACLBrowser(t, func(s aclAgent, admin *browser) {
		signIn := func(b *browser) webPage {
			return b.expect("POST", "/ui/dc1/sign-in", b.open("/ui/dc1/sign-in").form("secret", root), 200)
		}
		colleague := s.browser(s.agent)
		signIn(colleague)
		next, stop := colleague.follow("/ui/dc1/key/k")
		defer stop()

		for _, action := range []string{"sign-out", "sign-in"} {
			b := s.browser(s.agent)
			page := signIn(b)
			b.header.Set("Accept", "text/event-stream")
			stream := b.send("GET", "/ui/dc1/key/k", "").Body
			b.header.Del("Accept")
			b.expect("POST", "/ui/dc1/"+action, page.form("secret", s.grant(action, "").SecretID), 200)

			admin.expect("PUT", "/v1/kv/k", "after "+action, 200)
			next("after " + action)
			timer := time.AfterFunc(time.Minute, func() { stream.Close() })
			events, err := io.ReadAll(stream)
			timer.Stop()
			stream.Close()
			if leaked := strings.Contains(string(events), "after "+action); leaked || err != nil {
				s.Errorf("after %s, the stream has the new value: %t, and ends with %v; want false and nil", action, leaked, err)
			}
		}
	})
}

func TestUISemaphoreRevealsNoUnreadableHolders(t *testing.T) {
	withACLBrowser(t, func(s aclAgent, admin *browser) {
		id := admin.createSession()
		s.admin("PUT /v1/kv/jobs/%s?acquire=%[1]s", id)
		admin.expect("PUT", "/v1/kv/jobs/.lock", `{"Holders": {}}`, 200)
		admin.open("/ui/dc1/sessions", "it waits")
		token := s.grant("p", `session_prefix "" { policy = "read" } key_prefix "" { policy = "read" } key "jobs/.lock" { policy = "deny" }`)
		s.visitor(token.SecretID).open("/ui/dc1/sessions", "you may not read the holders")
	})
}

// TestUIFormCreatesOnlyOnce sends forms again after what they created was deleted. The second browser has missed the response.
func TestUIFormCreatesOnlyOnce(t *testing.T) {
	withACLBrowser(t, func(s aclAgent, b *browser) {
		for _, c := range []struct{ what, page, list string }{
			{"token", aclPages + "tokens/create", "/v1/acl/tokens"},
			{"policy", aclPages + "policies/create", "/v1/acl/policies"},
			{"role", aclPages + "roles/create", "/v1/acl/roles"},
			{"key", "/ui/dc1/create/", "/v1/kv/?keys"},
		} {
			input := []string{"name", "revoked", "description", "revoked"}
			editor := b.open(c.page)
			unaware := s.visitor(root)
			unaware.client.Jar.SetCookies(editor.Request.URL, b.client.Jar.Cookies(editor.Request.URL))
			form := editor.form(input...)

			created := b.expect("POST", c.page, form, 200)
			switch c.what {
			case "token":
				s.admin("DELETE /v1/acl/token/%s", uuidPattern.FindAllString(created.body, 2)[1])
				b.expect("POST", c.page, form, 409, "already created the token") // no dead secret for a double click
			case "key":
				s.admin("DELETE /v1/kv/revoked")
			default:
				s.admin("DELETE /v1/acl/%s/%s", c.what, uuidPattern.FindString(created.Request.URL.Path))
			}
			time.Sleep(11 * time.Second) // or the same form would count as a double click
			unaware.expect("POST", c.page, form, 409, "already created the "+c.what)
			refused := b.expect("POST", c.page, form, 409, "already created the "+c.what, "revoked")
			b.wantAbsent(b.open(c.list), "revoked")

			b.expect("POST", c.page, refused.form(input...), 200)
			b.open(c.list, "revoked")
		}
	})
}

func TestUINamesWhatWasDeleted(t *testing.T) {
	withACLBrowser(t, func(s aclAgent, b *browser) {
		token := s.grant("p", "")
		edit := aclPages + "tokens/" + token.AccessorID + "/edit"
		form := b.open(edit).form("policy", token.ID)
		s.admin("DELETE /v1/acl/policy/%s", token.ID)
		s.admin("DELETE /v1/acl/token/%s", token.AccessorID)
		b.expect("POST", edit, form, 403, "This policy was not found in this datacenter")
		b.expect("GET", aclPages+"tokens/"+token.AccessorID, "", 404, "Not found", "There is no token")
	})
}

func TestUIFindsFolderThatMayBeListed(t *testing.T) {
	withACLBrowser(t, func(s aclAgent, _ *browser) {
		s.admin("PUT /v1/kv/team/db")
		b := s.visitor(s.grant("team", `key_prefix "team/" { policy = "write" }`).SecretID)
		b.expect("GET", "/ui/dc1/kv/", "", 403, "Search for the whole name of a folder")
		b.open("/ui/dc1/search?filter=team", "team/db")
	}, "acl { enable_key_list_policy = true }")
}

func TestUISaveWithoutLeaderKeepsText(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		server := w.server(1, uiEnabled)
		second := w.server(2, joinServer1)
		time.Sleep(time.Minute) // until the second server votes
		server.labMachine.Enter()
		b := server.visitor(root)
		const create = "/ui/dc1/create/"
		input := []string{"name", "k", "value", "mine"}
		form := b.open(create).form(input...)

		heal := w.lab.Net().Add(simnet.Block("partition", simnet.Between([]string{"m1"}, []string{second.labMachine.Name()})))
		time.Sleep(20 * time.Second)
		refused := b.expect("POST", create, form, 500, "has no leader", "Saving failed", "mine</textarea>")

		heal()
		time.Sleep(time.Minute)
		b.expect("POST", create, refused.form(input...), 200, "modify index", "mine")
	})
}
