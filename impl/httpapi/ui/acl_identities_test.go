package ui

import (
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
)

// recordWrite accepts the writes that match pattern, and returns where it keeps the body of the last.
func (a fakeAPI) recordWrite(pattern string) *string {
	written := new(string)
	a.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // it is in memory
		*written = string(body)
		w.Write(body)
	})
	return written
}

func TestCreateWithIdentities(t *testing.T) {
	form := url.Values{
		servicesField: {"\ufeffweb\r\n\r\n db : dc1, dc2 \r\n"},
		nodesField:    {"n1\r\nn2:dc2"},
	}
	const want = `"ServiceIdentities":[{"ServiceName":"web"},{"ServiceName":"db","Datacenters":["dc1","dc2"]}],` +
		`"NodeIdentities":[{"NodeName":"n1","Datacenter":"dc1"},{"NodeName":"n2","Datacenter":"dc2"}]`
	for kind, status := range map[aclKind]int{roleKind: http.StatusSeeOther, tokenKind: http.StatusOK} {
		a := newFakeAPI(t)
		written := a.recordWrite("PUT /v1/acl/" + string(kind))
		a.expect("acls/"+kind.Plural()+"/create", form, status)
		if !strings.Contains(*written, want) {
			t.Errorf("the new %s = %s, want %s in it", kind, *written, want)
		}
	}
}

func TestEditIdentities(t *testing.T) {
	const (
		unusual  = `{"ServiceName":"db","Datacenters":["a,b\n","DC"]}`
		services = `"ServiceIdentities":[{"ServiceName":"web"},` + unusual + `],`
		nodes    = `"NodeIdentities":[{"NodeName":"n","Datacenter":"dc2"}],`
		template = `"TemplatedPolicies":[{"TemplateName":"builtin/dns"}]`
		line     = `db:"a,b\n",DC`
	)
	for _, kind := range []aclKind{roleKind, tokenKind} {
		a := newFakeAPI(t)
		a.respond("GET "+kind.apiPath("i"), `{"ID":"i","AccessorID":"i","ModifyIndex":5,`+services+nodes+template+"}")
		written := a.recordWrite("PUT " + kind.apiPath("i"))
		edit := "acls/" + kind.Plural() + "/i/edit"
		a.expect(edit+"?index=5", nil, http.StatusOK, "\nweb\n"+line+"</textarea>", "\nn:dc2</textarea>", "It keeps", "builtin/dns")

		for _, c := range []struct {
			form url.Values
			want string
		}{
			{url.Values{servicesField: {"web\r\n" + line}, nodesField: {"n:dc2"}}, services + nodes},
			{url.Values{servicesField: {line}, nodesField: {""}}, `"ServiceIdentities":[` + unusual + `],`},
			{url.Values{servicesField: {""}, nodesField: {""}}, ""},
			{url.Values{}, services + nodes}, // the form of an older agent
		} {
			c.form.Set("index", "5")
			a.expect(edit, c.form, http.StatusSeeOther)
			if want := `"Description":"",` + c.want + template; !strings.Contains(*written, want) {
				t.Errorf("after saving %q, the %s = %s, want %s in it", c.form, kind, *written, want)
			}
		}
	}
}

func TestInvalidIdentities(t *testing.T) {
	const markup = "</textarea><img src=x>"
	a := newFakeAPI(t)
	a.respond("GET /v1/acl/token/i", `{"AccessorID": "i", "Local": true, "ModifyIndex": 6}`)
	for _, c := range []struct{ page, field, text, want string }{
		{"roles/create", servicesField, "web\n\nWeb", `Service identities, line 3: "Web" is not a valid name`},
		{"roles/create", servicesField, "web, db", "one on each line"},
		{"roles/create", servicesField, ":dc1", `"" is not a valid name`},
		{"roles/create", servicesField, "web:", `"" is not a valid datacenter`},
		{"roles/create", servicesField, "web:dc1 dc2", `"dc1 dc2" is not a valid datacenter`},
		{"roles/create", servicesField, strings.Repeat("a\n", 4097), "line 4097: the API accepts at most 4,096"},
		{"tokens/create", nodesField, "n:DC1", `Node identities, line 1: "DC1" is not a valid datacenter`},
		{"tokens/create", nodesField, "n:dc1,dc2", "has one datacenter"},
		{"tokens/create", nodesField, markup, markup},
		{"tokens/create", servicesField, "web:dc1", "a local token"},
		{"tokens/i/edit", servicesField, "web:dc1", "a local token"},
	} {
		form := url.Values{c.field: {c.text}, "index": {"5"}, "local": {"true"}}
		page := a.expect("acls/"+c.page, form, http.StatusBadRequest, "Saving failed", c.want, "\n"+c.text+"</textarea>")
		if strings.Contains(page, markup) || strings.Contains(page, `name="index" value="6"`) {
			t.Errorf("POST %s with %q =\n%s\nwant neither the input as markup, nor an index that hides a conflict", c.page, c.text, page)
		}
	}
}
