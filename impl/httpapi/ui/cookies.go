package ui

import (
	"net"
	"net/http"
	"net/url"
	"strings"
)

const (
	formCookie    = "tribune_form"    // random CSRF token, repeated in a field of each POST form
	secretCookie  = "tribune_token"   // the secret of the visitor's ACL token
	epochCookie   = "tribune_epoch"   // see draft.go
	createdCookie = "tribune_created" // see creations.go
	portCookie    = "tribune_port"    // the port that has the plain names; see separatePorts
	changeCookie  = "tribune_change"  // see reloadOnBack; it is never read
)

// All ports of a host share their cookies, so the UIs behind two tunnels would share a sign-in. Therefore only the first
// port that a browser uses has the plain names, and each further one gets names with its port.
//
// The Host header alone cannot tell that there is a further port: a proxy may replace it with that of any of its agents.
// The names then stay plain. So they do behind a load balancer, whose agents may be of different releases.

// portOf returns the port of the request's Host header.
func portOf(r *http.Request) string {
	_, port, err := net.SplitHostPort(r.Host)
	if err != nil {
		return "default"
	}
	return port
}

// withPort returns the name of a cookie of a further port.
func withPort(r *http.Request, name string) string { return name + "_" + portOf(r) }

// hasOwnCookies reports whether the request is for a further port. The epoch marks one, since it outlasts the other cookies.
func hasOwnCookies(r *http.Request) bool {
	_, err := r.Cookie(withPort(r, epochCookie))
	return err == nil
}

// cookieName returns the name of a cookie for the address that the browser uses.
func cookieName(r *http.Request, name string) string {
	if hasOwnCookies(r) {
		return withPort(r, name)
	}
	return name
}

// separatePorts notes the first port, and gives a further one its own cookies. It wraps the stylesheet, since each page
// requests that before it is shown, with a Referer header that has the browser's own address.
func (h *Handler) separatePorts(stylesheet http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		page, err := url.Parse(r.Referer())
		isHostConfirmed := err == nil && page.Host == r.Host
		switch first := readCookie(r, portCookie); {
		case !isHostConfirmed || hasOwnCookies(r):
		case first == "":
			http.SetCookie(w, newCookie(r, h.config.Path, portCookie, portOf(r)))
		case first != portOf(r):
			// The page's form and draft must stay valid. The secret is not copied, or it would survive its Sign out.
			form := newCookie(r, h.config.Path, formCookie, readCookie(r, formCookie))
			epoch := newEpochCookie(r, h.config.Path, readCookie(r, epochCookie))
			for _, c := range []*http.Cookie{form, epoch} {
				c.Name = withPort(r, c.Name)
				http.SetCookie(w, c)
			}
		}
		stylesheet.ServeHTTP(w, r)
	}
}

// newCookie returns a cookie that browsers also send when they follow a link from another site, such as that of
// an alert. So no GET may change anything.
func newCookie(r *http.Request, path, name, value string) *http.Cookie {
	return &http.Cookie{
		Name: cookieName(r, name), Value: value, Path: path, HttpOnly: true, SameSite: http.SameSiteLaxMode,
		Secure: r.TLS != nil || strings.HasPrefix(r.Header.Get("Origin"), "https://"), // a proxy may terminate TLS
	}
}

// readCookie returns the value that newCookie has given a cookie, or "".
func readCookie(r *http.Request, name string) string {
	c, err := r.Cookie(cookieName(r, name))
	if err != nil {
		return ""
	}
	return c.Value
}
