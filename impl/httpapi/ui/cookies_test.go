package ui

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

// fakeBrowser has the cookies and the open page of a browser without JavaScript.
type fakeBrowser struct {
	t      *testing.T
	ui     *Handler
	jar    *cookiejar.Jar
	origin string
	proxy  func(*http.Request) // if set, it changes each request
	page   string
}

func (a fakeAPI) handler() *Handler {
	return New(Config{API: a, Logger: slog.Default(), Path: "/ui/", Datacenter: "dc1", ACL: true})
}

func (a fakeAPI) browser(origin string) *fakeBrowser {
	jar, _ := cookiejar.New(nil) // it cannot fail
	return &fakeBrowser{t: a.t, ui: a.handler(), jar: jar, origin: origin}
}

// window returns another window of the same browser.
func (b *fakeBrowser) window(origin string) *fakeBrowser {
	other := *b
	other.origin = origin
	return &other
}

func (b *fakeBrowser) send(method, path string, body io.Reader) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, b.origin+path, body)
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if path == "/ui/ui.css" {
		r.Header.Set("Referer", b.origin+"/ui/dc1/")
	}
	for _, c := range b.jar.Cookies(r.URL) {
		r.AddCookie(c)
	}
	if b.proxy != nil {
		b.proxy(r)
	}
	w := httptest.NewRecorder()
	b.ui.ServeHTTP(w, r)
	b.jar.SetCookies(r.URL, w.Result().Cookies())
	return w
}

// open loads a page of dc1 with its stylesheet.
func (b *fakeBrowser) open(path string) {
	b.page = b.send("GET", "/ui/dc1/"+path, nil).Body.String()
	b.send("GET", "/ui/ui.css", nil)
}

var hiddenInputPattern = regexp.MustCompile(`type="hidden" name="(.*?)" value="(.*?)"`)

// form returns the hidden fields of the page, after the input, which is URL-encoded.
func (b *fakeBrowser) form(input string) string {
	for _, match := range hiddenInputPattern.FindAllStringSubmatch(b.page, -1) {
		input += "&" + match[1] + "=" + url.QueryEscape(match[2])
	}
	return input
}

func (b *fakeBrowser) submit(path, form string, status int, text string) {
	b.t.Helper()
	w := b.send("POST", "/ui/dc1/"+path, strings.NewReader(form))
	b.page = w.Body.String()
	if w.Code != status || !strings.Contains(b.page, text) {
		b.t.Fatalf("POST %s/ui/dc1/%s = %d\n%s\nwant %d with %q", b.origin, path, w.Code, b.page, status, text)
	}
}

func (b *fakeBrowser) signIn() {
	b.t.Helper()
	b.open("sign-in")
	b.submit("sign-in", b.form("secret=hunter2"), http.StatusSeeOther, "")
}

// signOut requires that the browser is signed in.
func (b *fakeBrowser) signOut() {
	b.t.Helper()
	b.open("sign-in")
	if !strings.Contains(b.page, `id="sign-out"`) {
		b.t.Fatalf("the page of %s has no Sign out, want it signed in", b.origin)
	}
	b.submit("sign-out", b.form(""), http.StatusSeeOther, "")
}

// epoch returns the epoch of a newly opened page.
func (b *fakeBrowser) epoch() string {
	b.open("sign-in")
	return regexp.MustCompile(`data-epoch="(.*?)"`).FindStringSubmatch(b.page)[1]
}

func (b *fakeBrowser) wantNoSecret() {
	b.t.Helper()
	for _, c := range b.jar.Cookies(&url.URL{Scheme: "http", Host: "host", Path: "/ui/"}) {
		if c.Value == "hunter2" {
			b.t.Errorf("after Sign out, the cookie %s has the secret, want it gone", c.Name)
		}
	}
}

func TestPortsShareNoSignIn(t *testing.T) {
	for _, ports := range [][2]int{{0, 1}, {1, 0}} {
		first := newFakeAPI(t).browser("http://host:8501")
		windows := []*fakeBrowser{first, first.window("http://host:8502")}
		for _, w := range windows {
			w.signIn()
		}
		leaving, staying := windows[ports[0]], windows[ports[1]]
		epoch := staying.epoch()
		form := staying.form("secret=")

		leaving.signOut()
		if got := staying.epoch(); got != epoch {
			t.Errorf("after Sign out at %s, the epoch of %s = %q, want still %q", leaving.origin, staying.origin, got, epoch)
		}
		staying.submit("sign-in", form, http.StatusBadRequest, "the secret is empty") // the form has not expired
		staying.signOut()
		staying.wantNoSecret()
	}
}

func TestFurtherPortKeepsTheEpoch(t *testing.T) {
	first := newFakeAPI(t).browser("http://host:8501")
	first.signIn()
	first.signOut()
	second := first.window("http://host:8502")
	second.open("sign-in")
	if got, want := second.epoch(), first.epoch(); got != want {
		t.Errorf("epoch of the second port = %q, want %q, or Back could restore a draft from before Sign out", got, want)
	}
}

func TestProxyMayReplaceTheHost(t *testing.T) {
	b := newFakeAPI(t).browser("http://host")
	requests := 0
	b.proxy = func(r *http.Request) {
		requests++
		r.Host = []string{"agent:8501", "agent:8502", "agent:8503"}[requests%3]
	}
	b.signIn()
	b.signOut()
	b.wantNoSecret()
}

func TestSignOutRemovesTheCookieOfAnEarlierRelease(t *testing.T) {
	b := newFakeAPI(t).browser("http://host:8501")
	b.jar.SetCookies(&url.URL{Scheme: "http", Host: "host"}, []*http.Cookie{{Name: "tribune_token", Value: "hunter2", Path: "/ui/"}})
	b.open("sign-in")
	b.signOut()
	b.wantNoSecret()
}
