package harness

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"syscall"
	"time"
)

// A directTransport is an http.RoundTripper that works on its caller's goroutine. An http.Transport has two more goroutines for
// each connection, which made the clients the largest cost of a search. Both return the same responses and errors, but this one
// does not decompress.
type directTransport struct {
	// general takes the requests that need more: those with TLS, and large ones, whose response may come before they are sent.
	general http.Transport

	mu   sync.Mutex
	idle []*httpConn
}

// maxDirectRequest is the size of the URL and the body up to which a request fits into any send buffer, so that writing it never blocks.
const maxDirectRequest = 10 << 10

type httpConn struct {
	*net.TCPConn
	address string
	in      *bufio.Reader
	out     bytes.Buffer
}

// RoundTrip implements http.RoundTripper.
func (t *directTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	size := r.ContentLength + int64(len(r.URL.Path)+len(r.URL.RawQuery))
	if r.URL.Scheme != "http" || size > maxDirectRequest {
		return t.general.RoundTrip(r)
	}
	address := net.JoinHostPort(r.URL.Hostname(), cmp.Or(r.URL.Port(), "80"))
	if c := t.takeIdle(address); c != nil {
		response, err := t.exchange(c, r)
		// The server may have closed the connection meanwhile. As in net/http, only a plain GET is safe to repeat.
		isRepeatable := r.Method == http.MethodGet && r.ContentLength == 0 && r.Context().Err() == nil
		if !isRepeatable || !errors.As(err, new(noResponseError)) {
			return response, err
		}
	}
	conn, err := new(net.Dialer).DialContext(r.Context(), "tcp", address)
	if err != nil {
		return nil, causeOr(r.Context(), err)
	}
	return t.exchange(&httpConn{TCPConn: conn.(*net.TCPConn), address: address, in: bufio.NewReader(conn)}, r)
}

// causeOr returns the reason for which ctx has ended, or else err.
func causeOr(ctx context.Context, err error) error {
	if deadline, ok := ctx.Deadline(); ok && !time.Now().Before(deadline) { // a dial may notice that before ctx does
		<-ctx.Done()
	}
	return cmp.Or(context.Cause(ctx), err)
}

// takeIdle returns an open connection to an address, or nil.
func (t *directTransport) takeIdle(address string) *httpConn {
	t.mu.Lock()
	defer t.mu.Unlock()
	i := slices.IndexFunc(t.idle, func(c *httpConn) bool { return c.address == address })
	if i < 0 {
		return nil
	}
	c := t.idle[i]
	t.idle = slices.Delete(t.idle, i, i+1)
	if !c.isQuiet() {
		_ = c.Close() // it is of no use either way
		return nil
	}
	return c
}

// isQuiet reports whether nothing has arrived since the last response: neither data, nor the end of the connection.
func (c *httpConn) isQuiet() (isQuiet bool) {
	raw, err := c.SyscallConn()
	if err != nil || c.in.Buffered() > 0 {
		return false
	}
	err = raw.Control(func(fd uintptr) {
		_, err := syscall.Read(int(fd), make([]byte, 1)) // the socket does not block
		isQuiet = err == syscall.EAGAIN
	})
	return isQuiet && err == nil
}

// exchange sends a request and returns its response. Closing the body of that keeps or closes the connection.
func (t *directTransport) exchange(c *httpConn, r *http.Request) (*http.Response, error) {
	ctx := r.Context()
	stop := context.AfterFunc(ctx, func() { _ = c.Close() }) // that ends the reads, which then return the cause
	release := func(isReusable bool) {
		if wasOpen := stop(); !wasOpen || !isReusable {
			_ = c.Close() // the outcome is already known
			return
		}
		t.mu.Lock()
		defer t.mu.Unlock()
		t.idle = append(t.idle, c)
	}
	response, err := c.ask(r)
	if err != nil {
		release(false)
		return nil, causeOr(ctx, err)
	}
	response.Body = &directBody{ctx: ctx, content: response.Body, isLast: response.Close || r.Close, release: release}
	return response, nil
}

// A noResponseError is an error before the first byte of a response.
type noResponseError struct{ error }

func (e noResponseError) Unwrap() error { return e.error }

// ask sends a request, and reads the header of its final response.
func (c *httpConn) ask(r *http.Request) (*http.Response, error) {
	c.out.Reset()
	if err := r.Write(&c.out); err != nil {
		return nil, err
	}
	if _, err := c.Write(c.out.Bytes()); err != nil {
		return nil, noResponseError{err}
	}
	if _, err := c.in.Peek(1); err != nil {
		return nil, noResponseError{err}
	}
	for {
		response, err := http.ReadResponse(c.in, r)
		if err != nil {
			return nil, fmt.Errorf("net/http: HTTP/1.x transport connection broken: %w", err)
		}
		if response.StatusCode == http.StatusSwitchingProtocols {
			response.Close = true
		}
		if isInterim := response.StatusCode < http.StatusOK && !response.Close; !isInterim {
			return response, nil
		}
	}
}

// A directBody is the body of a response from a directTransport.
type directBody struct {
	ctx        context.Context
	content    io.Reader
	isLast     bool // the connection serves no further request
	isComplete bool
	release    func(isReusable bool) // nil once it has been called
}

func (b *directBody) Read(p []byte) (int, error) {
	n, err := b.content.Read(p)
	switch {
	case err == io.EOF:
		b.isComplete = true
	case err != nil:
		err = causeOr(b.ctx, err)
	}
	return n, err
}

func (b *directBody) Close() error {
	if b.release != nil {
		b.release(b.isComplete && !b.isLast)
		b.release = nil
	}
	return nil
}
