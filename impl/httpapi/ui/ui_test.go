package ui

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"path"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/impl/api"
)

// The pages are tested against running agents, in package agent and in impl/interop/browser.

func TestLinksRoundTripAnyName(t *testing.T) {
	var got string
	mux := http.NewServeMux()
	mux.HandleFunc("/ui/dc/key/{key...}", func(_ http.ResponseWriter, r *http.Request) { got = (&visit{request: r}).key() })
	mux.HandleFunc("/ui/dc/nodes/{n}", func(_ http.ResponseWriter, r *http.Request) {
		got = (&visit{request: r}).pathValue("n")
	})
	l := links{"/ui/", "dc"}
	rapid.Check(t, func(t *rapid.T) {
		name := string(rapid.SliceOf(rapid.OneOf(rapid.SampledFrom([]byte("/.~")), rapid.Byte())).Draw(t, "name"))
		for _, link := range []string{l.KeyLink("key", name), l.Link("nodes", name)} {
			got = "no route"
			mux.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("GET", link, nil))
			if got != name || path.Clean(link) != strings.TrimSuffix(link, "/") {
				t.Fatalf("link %s leads to %q, want a clean path that leads to %q", link, got, name)
			}
		}
	})
}

func TestIsUIURL(t *testing.T) {
	for target, want := range map[string]bool{
		"/ui/dc1/kv/?filter=a": true, "": false, "//other.example/ui/": false, "https://other.example/ui/x": false,
		"/ui/..//other.example": false, `/ui/..\\other.example`: false, "/ui/%2e%2e/v1/kv/a": false,
	} {
		if got := (links{Root: "/ui/"}).isUIURL(target); got != want {
			t.Errorf("isUIURL(%q) = %t, want %t", target, got, want)
		}
	}
}

func TestNewValue(t *testing.T) {
	for _, c := range []struct {
		stored, shown string
		editable      bool
	}{
		{"", "", true},
		{"\na\tb\n", "\na\tb\n", true},
		{"\ufeffa\r\nb\r\n", "\ufeffa\nb\n", true},
		{"a\r\nb\n", "a\nb\n", false},
		{"a\rb", `a\rb`, false},
		{"a\x1b[0m\u202e", `a\x1b[0m\u202e`, true},
		{"\xff\xfea\x00", "00000000  ff fe 61 00", false},
	} {
		if v := newValue([]byte(c.stored)); !strings.HasPrefix(v.Text, c.shown) || v.Editable != c.editable {
			t.Errorf("newValue(%q) = %+v, want text beginning with %q, editable %t", c.stored, v, c.shown, c.editable)
		}
	}
}

func TestFilterPattern(t *testing.T) {
	for search, want := range map[string]bool{
		"web v2": false, "rack=a": false, "not in use": false, "queue is empty": false, "10.0.0.1:80": false,
		`Status != "passing"`: true, "v2 in Service.Tags": true, `Node matches "^db"`: true, "Meta is not empty": true,
	} {
		if got := filterPattern.MatchString(search); got != want {
			t.Errorf("filterPattern.MatchString(%q) = %t, want %t", search, got, want)
		}
	}
}

func TestFormatting(t *testing.T) {
	for _, c := range []struct{ call, got, want string }{
		{"age(-1s)", age(-time.Second), "0 s"},
		{"age(119s)", age(119 * time.Second), "1 min"},
		{"age(61m)", age(61 * time.Minute), "1 h 1 min"},
		{"age(49h)", age(49 * time.Hour), "2 d 1 h"},
		{"count(1002003, key)", count(1002003, "key"), "1,002,003 keys"},
		{"clip(6, ääääää)", clip(6, "ääääää"), "ä … ä"},
		{`visibleName("ä \x00\n\xff\u200b")`, visibleName("ä \x00\n\xff\u200b"), `ä \x00\n\xff\u200b`},
		{"hostName(web-1.example.com)", hostName("web-1.example.com"), "web-1"},
		{"hostName(10.0.0.1)", hostName("10.0.0.1"), "10.0.0.1"},
		{"roundUp(0)", roundUp(0).String(), "10µs"},
		{"roundUp(21ms)", roundUp(21 * time.Millisecond).String(), "30ms"},
	} {
		if c.got != c.want {
			t.Errorf("%s = %q, want %q", c.call, c.got, c.want)
		}
	}
}

func TestCheckTargetHidesPassword(t *testing.T) {
	for address, want := range map[string]string{
		"http://ann:secret@db/health":    "http://ann:xxxxx@db/health",
		"http://ann:secret%zz@db/health": "an invalid URL",
	} {
		if got := checkTarget(api.HealthCheckDefinition{HTTP: address}); got != want {
			t.Errorf("checkTarget(%q) = %q, want %q", address, got, want)
		}
	}
}

func TestRefusedDeletionOfFolderSaysWhy(t *testing.T) {
	a := newFakeAPI(t)
	a.respond("GET /v1/kv/", `[{"CreateIndex": 1}]`)
	a.HandleFunc("DELETE /v1/kv/", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "Permission denied", http.StatusForbidden)
	})
	a.expect("delete-folder/app/", url.Values{"confirmed": {"1 0 1"}}, http.StatusForbidden, "subfolder", "Permission denied")
}
