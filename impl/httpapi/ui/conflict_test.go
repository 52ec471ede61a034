package ui

import (
	"encoding/base64"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// commonLength returns the length of a longest common subsequence, from the table that diffLines avoids.
func commonLength(a, b []string) int {
	row := make([]int, len(b)+1)
	for _, line := range a {
		above := slices.Clone(row)
		for j := range b {
			row[j+1] = max(row[j], above[j+1])
			if line == b[j] {
				row[j+1] = above[j] + 1
			}
		}
	}
	return row[len(b)]
}

func TestDiffLines(t *testing.T) {
	lines := rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b", "c"}), 0, 12)
	rapid.Check(t, func(t *rapid.T) {
		a := lines.Draw(t, "a")
		b := lines.Draw(t, "b")
		changes := len(a) + len(b) - 2*commonLength(a, b)
		if _, ok := diffLines(a, b, changes-1); ok {
			t.Fatalf("diffLines(%q, %q, %d) succeeded, want failure", a, b, changes-1)
		}
		edits, ok := diffLines(a, b, changes)
		var before, after []string
		for _, e := range edits {
			if e.change != adds {
				before = append(before, e.text)
			}
			if e.change != removes {
				after = append(after, e.text)
			}
		}
		if !ok || !slices.Equal(before, a) || !slices.Equal(after, b) || 2*len(edits)-len(a)-len(b) != changes {
			t.Fatalf("diffLines(%q, %q, %d) = %q, %t; want that many changes from one to the other", a, b, changes, edits, ok)
		}
	})
}

var (
	differencesPattern = regexp.MustCompile(`(?s)<section id="differences".*?</section>`)
	tagPattern         = regexp.MustCompile(`<.*?>`)
)

// shownDifferences returns the text of a page's differences on one line, with the marked parts in brackets.
func shownDifferences(page string) string {
	section := differencesPattern.FindString(page)
	section = strings.NewReplacer("<mark>", "[", "</mark>", "]").Replace(section)
	text := strings.Join(strings.Fields(html.UnescapeString(tagPattern.ReplaceAllString(section, " "))), " ")
	return strings.TrimPrefix(text, "What saving again does to the stored version ")
}

func TestConflictOfKey(t *testing.T) {
	const middle = "1\n2\n3\n4\n5\n6\n"
	for _, c := range []struct{ stored, submitted, want string }{
		{"a\nb", "a\r\nb", "Your version equals the stored one"},
		{"", "<b>", "Value adds <b>"},
		{`{"n": 8, "s": "x"}`, `{"n": 16, "s": "x"}`, `Value removes {"n": [8], "s": "x"} adds {"n": [16], "s": "x"}`},
		{"x1\nx2", "x3\nx4", "Value removes x1 removes x2 adds x3 adds x4"},
		{"xä", "xö", "Value removes x[ä] adds x[ö]"}, // their first bytes are equal
		{"äx", "Ĥx", "Value removes [ä]x adds [Ĥ]x"}, // their last bytes are equal
		{"old\n" + middle + "z", middle + "new\nz", "Value from line 1 removes old 1 2 from line 5 5 6 adds new z"},
		{"a\r\nb", "a\nb", "Value The versions differ only in line endings or control characters."},
		{"a\r\nb", "a\nc", "Value a removes b adds c The line endings differ too."},
		{"\xff", "a", "Value Your text replaces binary data."},
		{strings.Repeat("a\n", 201), strings.Repeat("b\n", 200),
			"Value More than 400 lines differ, too many to mark. Compare the versions before you save."},
	} {
		a := newFakeAPI(t)
		a.respond("PUT /v1/kv/k", "false")
		a.respond("GET /v1/kv/k", fmt.Sprintf(`[{"Value": %q}]`, base64.StdEncoding.EncodeToString([]byte(c.stored))))
		form := url.Values{"name": {"k"}, "value": {c.submitted}, "index": {"5"}, "flags": {"0"}}
		for _, path := range []string{"edit/k", "create/"} {
			if got := shownDifferences(a.expect(path, form, http.StatusConflict)); got != c.want {
				t.Errorf("POST %s of %q over %q shows %q, want %q", path, c.submitted, c.stored, got, c.want)
			}
		}
	}
}

func TestConflictOfACLObject(t *testing.T) {
	const stored = `{"ID": "i", "AccessorID": "i", "ModifyIndex": 6, "Name": "n", "Description": "theirs",
		"Rules": "key \"a\" {\n  policy = \"deny\"\n}",
		"Policies": [{"ID": "p1", "Name": "kept"}, {"ID": "p3", "Name": "granted"}], "Roles": [{"ID": "r1", "Name": "ops"}],
		"ServiceIdentities": [{"ServiceName": "db"}, {"ServiceName": "web", "Datacenters": ["dc1"]}]}`
	form := url.Values{
		"index": {"5"}, "name": {"m"}, "description": {"mine"}, "rules": {"key \"a\" {\r\n  policy = \"write\"\r\n}"},
		"policy": {"p1", "p2"}, servicesField: {"web\r\ndb"}, nodesField: {"n1"},
	}
	const (
		policies    = "Grants adds policy revoked removes policy granted "
		identities  = "removes service identity web:dc1 adds service identity web adds node identity n1:dc1 "
		name        = "Name removes n adds m "
		description = "Description removes theirs adds mine"
	)
	for kind, want := range map[aclKind]string{
		policyKind: `Rules key "a" { removes policy = "[deny]" adds policy = "[write]" } ` + name + description,
		roleKind:   policies + identities + name + description,
		tokenKind:  policies + "removes role ops " + identities + description,
	} {
		a := newFakeAPI(t)
		a.respond("GET "+kind.apiPath("i"), stored)
		a.respond("GET /v1/acl/policies", `[{"ID": "p0", "Name": "unused"}, {"ID": "p1", "Name": "kept"},
			{"ID": "p2", "Name": "revoked"}, {"ID": "p3", "Name": "granted"}]`) // the list of roles fails
		edit := "acls/" + kind.Plural() + "/i/edit"
		if got := shownDifferences(a.expect(edit, form, http.StatusConflict)); got != want {
			t.Errorf("POST %s shows %q, want %q", edit, got, want)
		}
		if kind != policyKind {
			a.expect(edit, form, http.StatusConflict,
				`"p1" checked>`, "kept <small>", `"p2" checked>`, "saving adds it", `"p3">`, "saving removes it", "unused <small>")
		}
		if page := a.expect(edit+"?index=6", nil, http.StatusOK); strings.Contains(page, "saving ") {
			t.Errorf("GET %s =\n%s\nwant no marks without a conflict", edit, page)
		}
	}
}

func TestOutdatedConfirmationSaysWhatChanged(t *testing.T) {
	for _, c := range []struct{ page, endpoint, before, after, want string }{
		{"delete-folder/a/", "/v1/kv/", `[{}]`, `[{}, {}]`, "The number of keys has changed from 1 to 2. Check"},
		{"delete-folder/a/", "/v1/kv/", `[{}]`, `[{"Session": "s"}]`, "locked keys has changed from 0 to 1. Check"},
		{"delete-folder/a/", "/v1/kv/", `[{}]`, `[{"CreateIndex": 9}]`, "A key was created or deleted. Check"},
		{"acls/roles/r/delete", "/v1/acl/role/r", `{}`, `{"ModifyIndex": 9}`, "The role was edited. Check"},
		{"acls/roles/r/delete", "/v1/acl/tokens", `[]`, `[{"AccessorID": "own", "Roles": [{}]}]`,
			"users has changed from 0 to 1. Whether the deletion affects your own token"},
	} {
		withResponse := func(body string) fakeAPI {
			a := newFakeAPI(t)
			a.respond("GET /", "null")
			a.respond("GET "+c.endpoint, body)
			return a
		}
		state := confirmedState(withResponse(c.before).expect(c.page, nil, http.StatusOK))
		withResponse(c.after).expect(c.page, url.Values{"confirmed": {state}}, http.StatusConflict, "Not deleted", c.want)
		withResponse(c.after).expect(c.page, url.Values{}, http.StatusConflict, "Not deleted", "Something has changed")
	}
}
