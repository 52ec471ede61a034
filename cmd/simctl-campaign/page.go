package main

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"tribune/internal/progress"
)

// pageFile is the name of the page in the directory of a report.
const pageFile = "index.html"

//go:embed page.html
var pageText string

var pageTemplate = template.Must(template.New(pageFile).Funcs(template.FuncMap{
	"cases":    func(n uint64) string { return count(n, "case") },
	"findings": func(all []group) string { return count(len(all), "finding") },
	"round":    func(d time.Duration) time.Duration { return d.Round(time.Second) },
	"since":    time.Since,
	"left":     progress.About,
}).Parse(pageText))

// writePage writes a status as HTML. A live page updates itself.
func writePage(w io.Writer, s status, live bool) error {
	return pageTemplate.Execute(w, struct {
		status
		Live  bool
		Curve string
	}{s, live, curve(s)})
}

// curve returns the SVG path that plots the states reached against the cases run, in a square of 1000 units.
func curve(s status) string {
	const size = 1000
	var path strings.Builder
	fmt.Fprintf(&path, "M0 %d", size)
	var number uint64
	for _, p := range s.Growth {
		number = min(max(number, p.Number), s.Total) // cases finish out of order, so keep the x coordinate monotonic
		fmt.Fprintf(&path, "H%dV%d", size*number/max(s.Total, 1), size-size*p.States/s.States)
	}
	fmt.Fprintf(&path, "H%d", size)
	return path.String()
}

// pageServer is the HTTP server for the progress and the files of findings.
type pageServer struct {
	url     string
	server  http.Server
	serving sync.WaitGroup
}

func servePage(address string, r *report) (*pageServer, error) {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, badInput("-http: %w", err)
	}
	p := &pageServer{url: "http://" + l.Addr().String() + "/"}
	p.server.Handler = pageHandler(r.latest, l.Addr().(*net.TCPAddr).IP.IsLoopback())
	p.server.ReadHeaderTimeout = time.Minute
	p.serving.Go(func() { _ = p.server.Serve(l) }) // the campaign continues without its page
	return p, nil
}

func (p *pageServer) close() {
	_ = p.server.Close()
	p.serving.Wait()
}

func pageHandler(latest func() status, loopback bool) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		_ = writePage(w, latest(), true) // fails only if the client has disconnected
	})
	mux.HandleFunc("GET /{file}", func(w http.ResponseWriter, r *http.Request) {
		for _, g := range latest().Findings {
			if text, ok := g.files()[r.PathValue("file")]; ok {
				w.Header().Set("Content-Type", "text/plain; charset=utf-8")
				_, _ = io.WriteString(w, text)
				return
			}
		}
		http.NotFound(w, r)
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// Prevent DNS rebinding: a web site could read the page by pointing its own name at the loopback address.
		if host := (&url.URL{Host: r.Host}).Hostname(); loopback && host != "localhost" && net.ParseIP(host) == nil {
			http.Error(w, "open this page at localhost or by its IP address", http.StatusForbidden)
			return
		}
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		mux.ServeHTTP(w, r)
	})
}
