// Package dnsclient asks an agent the questions of package dnsmodel, and plays its recursors.
package dnsclient

import (
	"context"
	"io"
	"net"
	"sync"
	"time"

	"github.com/miekg/dns"

	"tribune/impl/host"
	"tribune/scenarios/model/dnsmodel"
)

const (
	dnsAddress = "127.0.0.1:8600"
	dnsTimeout = 10 * time.Second // longer than an agent tries to answer
)

// Exchange sends a question to the agent of this machine, which has these settings, and returns its response. The recursors
// run meanwhile.
func Exchange(n host.Network, q dnsmodel.Question, settings dnsmodel.Settings) ([]byte, error) {
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	network, listen := "udp", recursor.listenUDP
	if q.TCP {
		network, listen = "tcp", recursor.listenTCP
	}
	for _, address := range settings.Recursors {
		trouble := address.Trouble(q)
		if trouble == dnsmodel.Down {
			continue
		}
		socket, err := listen(recursor{n, string(address), trouble, trouble.Delay(settings), &wg}, ctx)
		if err != nil {
			return nil, err
		}
		defer socket.Close()
	}
	socket, err := n.Dial(ctx, network, dnsAddress)
	if err != nil {
		return nil, err
	}
	defer socket.Close()
	if err := socket.SetDeadline(time.Now().Add(dnsTimeout)); err != nil {
		return nil, err
	}
	c := dns.Conn{Conn: socket, UDPSize: 2 * dns.DefaultMsgSize} // more than any question allows, to see an excess
	if err := c.WriteMsg(q.Msg()); err != nil {
		return nil, err
	}
	return c.ReadMsgHeader(nil)
}

// A recursor serves queries concurrently, until its socket is closed and the context has ended. A response that it fails to
// send shows in the agent's answer.
type recursor struct {
	network host.Network
	address string
	trouble dnsmodel.Trouble
	delay   time.Duration
	tasks   *sync.WaitGroup
}

// respond returns the response to a query, after the delay. It reports false if there is none.
func (r recursor) respond(ctx context.Context, query *dns.Msg) ([]byte, bool) {
	m := r.trouble.Respond(query)
	if m == nil {
		<-ctx.Done() // a connection stays open
		return nil, false
	}
	select {
	case <-time.After(r.delay):
	case <-ctx.Done():
	}
	response, err := m.Pack()
	return response, err == nil
}

func (r recursor) listenUDP(ctx context.Context) (io.Closer, error) {
	c, err := r.network.ListenPacket(ctx, "udp", r.address)
	if err != nil {
		return nil, err
	}
	r.tasks.Go(func() {
		for buffer := make([]byte, dns.MinMsgSize); ; {
			size, from, err := c.ReadFrom(buffer)
			var query dns.Msg
			if err != nil || query.Unpack(buffer[:size]) != nil {
				return
			}
			r.tasks.Go(func() {
				if response, ok := r.respond(ctx, &query); ok {
					_, _ = c.WriteTo(response, from)
				}
			})
		}
	})
	return c, nil
}

func (r recursor) listenTCP(ctx context.Context) (io.Closer, error) {
	l, err := r.network.Listen(ctx, "tcp", r.address)
	if err != nil {
		return nil, err
	}
	r.tasks.Go(func() {
		for socket, err := l.Accept(); err == nil; socket, err = l.Accept() {
			r.tasks.Go(func() { r.serve(ctx, socket) })
		}
	})
	return l, nil
}

// serve responds to one query over TCP.
func (r recursor) serve(ctx context.Context, socket net.Conn) {
	defer socket.Close()
	c := dns.Conn{Conn: socket}
	query, err := c.ReadMsg()
	if err != nil {
		return
	}
	if response, ok := r.respond(ctx, query); ok {
		_, _ = c.Write(response)
	}
}
