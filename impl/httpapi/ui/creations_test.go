package ui

import (
	"fmt"
	"io"
	"net/http"
	"testing"
)

func TestResendDoesNotReviveAReplacedKey(t *testing.T) {
	a := newFakeAPI(t)
	stored := "7" // the key's index
	a.respond("GET /v1/kv/k", `[{"ModifyIndex": 7}]`)
	a.HandleFunc("PUT /v1/kv/k", func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, r.URL.Query().Get("cas") == stored) })
	b := a.browser("http://host")
	b.open("create/")
	first := b.form("name=k")
	b.submit("create/", first, http.StatusConflict, "name exists")
	b.submit("create/", b.form("name=k"), http.StatusSeeOther, "")

	stored = "0" // it is deleted
	b.submit("create/", first, http.StatusConflict, "already created the key")
}

func TestResendDoesNotReviveAnOrphanedToken(t *testing.T) {
	a := newFakeAPI(t)
	failures := []string{"leadership lost while committing log", "Invalid Token: AccessorID is already in use"}
	a.HandleFunc("PUT /v1/acl/token", func(w http.ResponseWriter, _ *http.Request) {
		if len(failures) == 0 { // the token is deleted
			io.WriteString(w, "{}")
			return
		}
		http.Error(w, failures[0], http.StatusInternalServerError)
		failures = failures[1:]
	})
	const create = "acls/tokens/create"
	b := a.browser("http://host")
	b.open(create)
	form := b.form("")
	b.submit(create, form, http.StatusInternalServerError, "leadership lost")
	form = b.form("")
	b.submit(create, form, http.StatusConflict, "already created the token")

	b.ui = a.handler() // after a restart, only the cookie knows the form
	b.submit(create, form, http.StatusConflict, "already created the token")
}

// The first write takes effect in spite of its error, and the object is deleted before the form is sent again.
func TestResendDoesNotReviveWhatAFailedWriteHasCreated(t *testing.T) {
	for _, c := range []struct{ what, page, write, fields, success string }{
		{"key", "create/", "PUT /v1/kv/k", "name=k", "true"},
		{"policy", "acls/policies/create", "PUT /v1/acl/policy", "name=p", "{}"},
		{"role", "acls/roles/create", "PUT /v1/acl/role", "name=r", "{}"},
		{"token", "acls/tokens/create", "PUT /v1/acl/token", "", "{}"},
	} {
		t.Run(c.what, func(t *testing.T) {
			a := newFakeAPI(t)
			writes := 0
			a.HandleFunc(c.write, func(w http.ResponseWriter, _ *http.Request) {
				if writes++; writes == 1 {
					http.Error(w, "leadership lost while committing log", http.StatusInternalServerError)
					return
				}
				io.WriteString(w, c.success)
			})
			b := a.browser("http://host")
			b.open(c.page)
			first := b.form(c.fields)
			b.submit(c.page, first, http.StatusInternalServerError, "leadership lost")
			second := b.form(c.fields)
			b.submit(c.page, first, http.StatusConflict, "already created the "+c.what)

			saved := http.StatusSeeOther
			if c.what == "token" {
				saved = http.StatusOK
			}
			b.submit(c.page, second, saved, "") // Save on the page of the error is no resend
		})
	}
}
