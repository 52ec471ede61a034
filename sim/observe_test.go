package sim_test

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"

	"tribune/sim"
)

// observedSends tests that an observer sees requests over TCP and UDP, but not the responses on an accepted stream.
func observedSends(s *fixture) {
	var sent []string
	s.ObserveSends(func(n *sim.Node, to netip.AddrPort, data []byte) {
		sent = append(sent, fmt.Sprintf("%s %v %s", n.Name(), to, data))
	})
	server, client := s.bootNode("server"), s.bootNode("client")
	server.Do(func() {
		l, err := net.Listen("tcp", ":80")
		s.must(err)
		go func() {
			c, err := l.Accept()
			s.must(err)
			_, _ = io.Copy(c, struct{ io.Reader }{c}) // the client notices an error; without the struct, it would splice
		}()
	})
	client.Do(func() {
		stream, err := net.Dial("tcp", "server:80")
		s.must(err)
		_, err = stream.Write([]byte("one"))
		s.must(err)
		_, err = io.ReadFull(stream, make([]byte, 3))
		s.must(err)
		socket, err := net.ListenPacket("udp4", ":0")
		s.must(err)
		_, err = socket.WriteTo([]byte("two"), net.UDPAddrFromAddrPort(netip.MustParseAddrPort("10.0.0.1:53")))
		s.must(err)
	})
	expect(s, "the observed data", strings.Join(sent, "; "), "client 10.0.0.1:80 one; client 10.0.0.1:53 two")
}
