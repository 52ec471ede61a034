package ui

import (
	"context"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"
)

const (
	updateInterval = time.Second      // minimum time between two updates of a page
	pollInterval   = 5 * time.Second  // wait before each heartbeat, or before reloading a page that needs polling
	writeTimeout   = 30 * time.Second // for writing one event; disconnects a browser that has stopped reading
)

// streams holds the open streams. Each keeps the ACL token of its request, so it must end when its browser signs out,
// or in with another token. The browser then connects again, with the cookie that it has by then.
type streams struct {
	mu   sync.Mutex
	open map[*openStream]bool
}

type openStream struct {
	browser string
	cancel  context.CancelFunc
}

// run runs a stream of a browser, with a context that end cancels.
func (s *streams) run(ctx context.Context, browser string, stream func(context.Context)) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	o := &openStream{browser, cancel}
	s.mu.Lock()
	s.open[o] = true
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.open, o)
	}()
	stream(ctx)
}

// end ends the streams of a browser.
func (s *streams) end(browser string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for o := range s.open {
		if o.browser == browser {
			o.cancel()
		}
	}
}

// stream sends a page as a server-sent event, and, unless it is static, again whenever it may have changed.
// It ends without an event if the view has a handler, such as a redirect.
// The script in the browser finds the rows that differ, so the server keeps no copy and a reconnect needs no state.
func (h *Handler) stream(ctx context.Context, w http.ResponseWriter, load func() (*visit, view)) {
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no") // disables response buffering in nginx
	control := http.NewResponseController(w)
	send := func(event, data string) error {
		// Not every ResponseWriter has deadlines. Over HTTP/2 an expired deadline resets the stream, so it
		// is cleared after the write.
		_ = control.SetWriteDeadline(time.Now().Add(writeTimeout))
		defer func() { _ = control.SetWriteDeadline(time.Time{}) }()
		data = strings.ReplaceAll(data, "\n", "\ndata: ")
		if _, err := io.WriteString(w, "event: "+event+"\ndata: "+data+"\n\n"); err != nil {
			return err
		}
		return control.Flush()
	}
	for {
		start := time.Now()
		v, page := load()
		if ctx.Err() != nil || page.handler != nil {
			return
		}
		html, err := h.render(v, page)
		if err != nil || send("page", html) != nil || page.Static {
			return
		}
		// Slow responses indicate busy servers, so back off, up to pollInterval, to limit the load from open pages.
		pause := min(max(updateInterval, 10*time.Since(start)), pollInterval)
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		if v.awaitChange(ctx, func() error { return send("current", "") }) != nil {
			return
		}
	}
}

// awaitChange returns nil when the page may be outdated. Until then it calls heartbeat at intervals.
func (v *visit) awaitChange(ctx context.Context, heartbeat func() error) error {
	var queries sync.WaitGroup
	defer queries.Wait()
	waitCtx, stop := context.WithCancel(ctx)
	defer stop()
	for _, c := range v.watches {
		queries.Go(func() {
			_, _ = v.api.do(waitCtx, c, nil) // loading the page again shows any error
			stop()
		})
	}
	for {
		select {
		case <-waitCtx.Done():
			return ctx.Err()
		case <-time.After(pollInterval):
		}
		if v.needsPolling || v.api.unreachable != nil {
			return nil
		}
		// A blocking query also keeps waiting when its server is partitioned, so check for a leader.
		if noLeader, err := v.api.leaderless(waitCtx); err != nil || noLeader != v.NoLeader {
			return ctx.Err()
		}
		if err := heartbeat(); err != nil {
			return err
		}
	}
}
