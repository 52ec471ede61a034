package ui

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"unicode"

	"tribune/impl/acl"
)

// maxReturnURL limits the URL to which signing in leads back, since the agent keeps that result for a double click.
const maxReturnURL = 16 << 10

// form handles a POST, provided that it comes from a page of this UI.
func (h *Handler) form(section string, f pageFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		// One byte of a text can take six in the form: a line break arrives as "%0D%0A".
		longestText := int64(max(h.config.MaxValueSize, acl.MaxRulesSize))
		r.Body = http.MaxBytesReader(w, r.Body, 6*longestText+64<<10)
		v, page := h.load(r, section, h.formToken(w, r), func(ctx context.Context, v *visit) (view, error) {
			if err := v.checkForm(); err != nil {
				return view{}, err
			}
			return h.submissions.once(ctx, v, f)
		})
		page.Static = true
		page.Refused = page.status >= http.StatusBadRequest
		h.reloadOnBack(w, r) // with a new form token, so that sending the form again is not taken for a double click
		h.respond(w, v, page)
	}
}

func (v *visit) checkForm() error {
	if err := v.request.ParseForm(); err != nil {
		if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
			return errorf(http.StatusRequestEntityTooLarge,
				"The form is too large: a value holds at most %d bytes, and the rules of a policy %d. "+
					"Nothing was changed: go back, and shorten it.",
				v.Config.MaxValueSize, acl.MaxRulesSize)
		}
		return errorf(http.StatusBadRequest, "The form cannot be read: %v.", err)
	}
	for _, values := range v.request.PostForm {
		for i := range values {
			values[i] = strings.Clone(values[i]) // a result that is kept for a double click must not keep the whole body
		}
	}
	if subtle.ConstantTimeCompare([]byte(browserOf(v.field("form-token"))), []byte(browserOf(v.FormToken))) != 1 {
		return errorf(http.StatusForbidden,
			"The form has expired, or cookies are blocked. Nothing was changed: go back, and try again.")
	}
	for name, values := range v.request.PostForm {
		if slices.ContainsFunc(values, func(s string) bool { return isBinary([]byte(s)) }) { // no page could return it
			return errorf(http.StatusBadRequest,
				"The field %q has a NUL character or is not UTF-8. Nothing was changed: go back, and correct it.", name)
		}
	}
	return nil
}

func (v *visit) field(name string) string { return v.request.PostForm.Get(name) }

// wordField returns a field that holds one word.
func (v *visit) wordField(name string) string { return trimWord(v.field(name)) }

// trimWord removes the spaces and invisible marks, such as a BOM, that surround a pasted word.
func trimWord(s string) string {
	return strings.TrimFunc(s, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
}

// formToken returns the token for the forms of one page. Its first part identifies the browser, against CSRF. That lives
// in a cookie and not in the agent, so that forms survive restarts and load balancers. The second part is new for
// each page, which tells a double click from the same input into another form.
func (h *Handler) formToken(w http.ResponseWriter, r *http.Request) string {
	browser := browserOf(readCookie(r, formCookie))
	if browser == "" {
		browser = rand.Text()
		http.SetCookie(w, newCookie(r, h.config.Path, formCookie, browser))
	}
	return browser + "." + rand.Text()
}

// browserOf returns the part of a form token that all pages in a browser share.
func browserOf(formToken string) string {
	browser, _, _ := strings.Cut(formToken, ".")
	return browser
}

// secretOf returns the secret with which the visitor has signed in, if any.
func secretOf(r *http.Request) string {
	secret, _ := url.QueryUnescape(readCookie(r, secretCookie)) // a damaged cookie counts as missing
	return secret
}

func signInView(next, failure string) view {
	return view{template: "sign-in", Title: "Sign in", Static: true, Data: struct{ Next, Error string }{next, failure}}
}

func signInPage(_ context.Context, v *visit) (view, error) {
	if !v.Config.ACL {
		return view{}, errorf(http.StatusNotFound, "Access control is disabled on this agent: no token is needed.")
	}
	return signInView(v.request.URL.Query().Get("next"), ""), nil
}

func (h *Handler) signIn(ctx context.Context, v *visit) (view, error) {
	secret := strings.Clone(v.wordField("secret")) // without the spaces around it, which may be many
	next := v.field("next")
	err := errorf(http.StatusBadRequest, "the secret is empty")
	if secret != "" {
		withSecret := *v
		withSecret.api.token = secret
		err = withSecret.get(ctx, "/v1/acl/token/self", nil, nil)
	}
	if err != nil {
		page := signInView(next, err.Error())
		page.status = statusOf(err)
		return page, nil
	}
	if len(next) > maxReturnURL || !v.isUIURL(next) {
		next = v.Home()
	}
	h.streams.end(browserOf(v.FormToken))
	return redirectWithCookies(next, newCookie(v.request, v.Root, secretCookie, url.QueryEscape(secret))), nil
}

// isUIURL reports whether a URL lies below the UI's root, even after a browser has normalized it.
func (l links) isUIURL(target string) bool {
	u, err := url.Parse(target)
	return err == nil && strings.HasPrefix(target, l.Root) && !strings.Contains(target, `\`) &&
		strings.HasPrefix(path.Clean(u.Path), l.Root)
}

func (h *Handler) signOut(_ context.Context, v *visit) (view, error) {
	h.streams.end(browserOf(v.FormToken))
	noSecret := newCookie(v.request, v.Root, secretCookie, "")
	noSecret.MaxAge = -1
	// The history holds the forms that were refused, and can send them again. Their pages would show what was typed.
	newFormToken := newCookie(v.request, v.Root, formCookie, rand.Text())
	return redirectWithCookies(v.Home(), noSecret, newFormToken, v.nextEpoch()), nil
}

func redirectWithCookies(target string, cookies ...*http.Cookie) view {
	page := redirect(target)
	page.cookies = cookies
	return page
}
