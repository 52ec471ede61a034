package ui

import (
	"net"
	"net/http"
	"strings"
)

const (
	formCookie    = "tribune_form"    // random CSRF token, repeated in a field of each POST form
	secretCookie  = "tribune_token"   // the secret of the visitor's ACL token
	epochCookie   = "tribune_epoch"   // see draft.go
	createdCookie = "tribune_created" // see creations.go
	changeCookie  = "tribune_change"  // see reloadOnBack; it is never read
)

// cookieName returns the name of a cookie for the address that the browser uses. All ports of a host share their cookies,
// so the name has the port, unless that is the usual one. Otherwise the UIs behind two tunnels would share a sign-in.
func cookieName(r *http.Request, name string) string {
	const usualPort = "8500"
	_, port, err := net.SplitHostPort(r.Host)
	if err != nil || port == usualPort {
		return name
	}
	return name + "_" + port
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
