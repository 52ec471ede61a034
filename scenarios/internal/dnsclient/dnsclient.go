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
	"tribune/scenarios/internal/model/dnsmodel"
)

const (
	dnsAddress = "127.0.0.1:8600"
	dnsTimeout = 10 * time.Second // longer than an agent tries to answer
)

// Exchange sends a question to the agent of this machine, and returns its response. The recursors run meanwhile.
func Exchange(n host.Network, q dnsmodel.Question, recursors []dnsmodel.Recursor) ([]byte, error) {
	var wg sync.WaitGroup
	defer wg.Wait()
	network, listen := "udp", listenUDP
	if q.TCP {
		network, listen = "tcp", listenTCP
	}
	for _, r := range recursors {
		socket, serve, err := listen(n, r)
		if err != nil {
			return nil, err
		}
		defer socket.Close()
		wg.Go(serve)
	}
	socket, err := n.Dial(context.Background(), network, dnsAddress)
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

// listenUDP returns the socket of a recursor, and a function that serves until it is closed. A response that the
// recursor fails to send shows in the agent's answer.
func listenUDP(n host.Network, r dnsmodel.Recursor) (socket io.Closer, serve func(), err error) {
	c, err := n.ListenPacket(context.Background(), "udp", string(r))
	return c, func() {
		for buffer := make([]byte, dns.MinMsgSize); ; {
			size, from, err := c.ReadFrom(buffer)
			var query dns.Msg
			if err != nil || query.Unpack(buffer[:size]) != nil {
				return
			}
			if response, err := r.Respond(&query).Pack(); err == nil {
				_, _ = c.WriteTo(response, from)
			}
		}
	}, err
}

// listenTCP is like listenUDP.
func listenTCP(n host.Network, r dnsmodel.Recursor) (socket io.Closer, serve func(), err error) {
	l, err := n.Listen(context.Background(), "tcp", string(r))
	respond := func(socket net.Conn) {
		defer socket.Close()
		c := dns.Conn{Conn: socket}
		if query, err := c.ReadMsg(); err == nil {
			_ = c.WriteMsg(r.Respond(query))
		}
	}
	return l, func() {
		for socket, err := l.Accept(); err == nil; socket, err = l.Accept() {
			respond(socket)
		}
	}, err
}
