package agent

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"strings"
	"sync"

	"tribune/impl/base/accept"
	"tribune/impl/httpapi/stall"
)

// listenHTTPS does nothing unless HTTPS is enabled. It opens the HTTPS listeners and, if there is no plain HTTP one,
// a pipeListener.
func (a *Agent) listenHTTPS() error {
	c := a.config
	if !c.ServesHTTPS() {
		return nil
	}
	for _, address := range strings.Fields(cmp.Or(c.Addresses.HTTPS, c.ClientAddr)) {
		l, err := a.listenAPI("HTTPS", address, c.Ports.HTTPS)
		if err != nil {
			return err
		}
		a.web.secure = append(a.web.secure, l)
	}
	if len(a.web.plain) == 0 {
		a.web.pipe = newPipeListener()
	}
	return nil
}

// listeners returns all listeners of the HTTP server. The connection limit applies before the TLS handshake.
func (a *Agent) listeners() []net.Listener {
	guard := func(l net.Listener) net.Listener { return a.web.limit.Listener(stall.Listener(accept.Retry(l, a.log))) }
	var all []net.Listener
	for _, l := range a.web.plain {
		all = append(all, guard(l))
	}
	for _, l := range a.web.secure {
		all = append(all, tls.NewListener(guard(l), a.tls.HTTPS()))
	}
	if a.web.pipe != nil {
		all = append(all, a.web.pipe)
	}
	return all
}

// pipeListener connects the agent's watches to its HTTP API when that is served only with TLS: the
// agent's own certificate need not be one that its HTTPS port accepts.
type pipeListener struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func newPipeListener() *pipeListener {
	return &pipeListener{conns: make(chan net.Conn), closed: make(chan struct{})}
}

// Dial implements watch.Dialer.
func (l *pipeListener) Dial(ctx context.Context) (net.Conn, error) {
	client, server := net.Pipe()
	select {
	case l.conns <- server:
		return client, nil
	case <-l.closed:
		return nil, net.ErrClosed
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (l *pipeListener) Addr() net.Addr { return &net.UnixAddr{Net: "pipe", Name: "watches"} }
