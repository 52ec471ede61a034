package ui

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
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
			h.stream(r.Context(), w, load)
			return
		}
		v, page := load()
		h.respond(w, v, page)
	}
}

func (h *Handler) respond(w http.ResponseWriter, v *visit, page view) {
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

// render returns the document of a view. It applies visibleText to the whole document, so that
// templates need not escape control characters individually.
func (h *Handler) render(v *visit, page view) (string, error) {
	var b strings.Builder
	for _, name := range []string{"header", page.template, "footer"} {
		if err := templates().ExecuteTemplate(&b, name, scope{v, page}); err != nil {
			h.config.Logger.Error("could not render a page", "url", v.Path(), "error", err)
			return "", fmt.Errorf("render the page: %w", err)
		}
	}
	return visibleText(b.String()), nil
}
