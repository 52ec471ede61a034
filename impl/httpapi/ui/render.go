package ui

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
)

// scope is the argument of a template.
type scope struct {
	*visit
	view
}

// With returns the argument for a nested template that shows data.
func (s scope) With(data any) scope {
	s.Data = data
	return s
}

// page serves a page, or its live updates to an EventSource.
func (h *Handler) page(section string, f pageFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		token := h.formToken(w, r)
		load := func() (*visit, view) { return h.load(r, section, token, f) }
		if r.Method == http.MethodGet && r.Header.Get("Accept") == "text/event-stream" {
			h.streams.run(r.Context(), browserOf(token), func(ctx context.Context) { h.stream(ctx, w, load) })
			return
		}
		if r.URL.RawQuery != "" {
			h.reloadOnBack(w, r) // or the last page would have this search in the box above another list
		}
		v, page := load()
		h.respond(w, v, page)
	}
}

// reloadOnBack keeps Chromium from showing earlier pages as they were left. It loads them again if a cookie has changed,
// which needs no JavaScript.
func (h *Handler) reloadOnBack(w http.ResponseWriter, r *http.Request) {
	http.SetCookie(w, newCookie(r, h.config.Path, changeCookie, rand.Text()))
}

func (h *Handler) respond(w http.ResponseWriter, v *visit, page view) {
	for _, c := range page.cookies {
		http.SetCookie(w, c)
	}
	if page.handler != nil {
		page.handler.ServeHTTP(w, v.request)
		return
	}
	html, err := h.render(v, page)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(cmp.Or(page.status, http.StatusOK))
	_, _ = io.WriteString(w, html) // an error means that the client has disconnected
}

// render returns the document of a view.
func (h *Handler) render(v *visit, page view) (string, error) {
	var b strings.Builder
	for _, name := range []string{"header", page.template, "footer"} {
		if err := templates().ExecuteTemplate(&b, name, scope{v, page}); err != nil {
			h.config.Logger.Error("could not render a page", "url", v.Path(), "error", err)
			return "", fmt.Errorf("render the page: %w", err)
		}
	}
	return visibleDocument(b.String()), nil
}

// fieldPattern matches a form's field with its content. Data cannot imitate one, since templates escape "<" and ">".
var fieldPattern = regexp.MustCompile(`(?s)<(?:input [^>]*>|textarea .*?</textarea>)`)

// visibleDocument applies visibleText to a document, so that templates need not escape control characters
// individually. It spares the fields of forms, which would submit the escapes in place of the characters.
func visibleDocument(html string) string {
	var b strings.Builder
	copied := 0
	for _, field := range fieldPattern.FindAllStringIndex(html, -1) {
		start, end := field[0], field[1]
		b.WriteString(visibleText(html[copied:start]))
		b.WriteString(fieldText(html[start:end]))
		copied = end
	}
	b.WriteString(visibleText(html[copied:]))
	return b.String()
}
