package sim_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
	"time"

	"tribune/sim"
	"tribune/sim/simdisk"
)

// bootPair adds the node a with the sidecar a/side, and starts a process without a program on each.
func (s *fixture) bootPair() (node, sidecar *sim.Node) {
	node = s.bootNode("a")
	sidecar = node.AddSidecar("a/side", simdisk.Options{})
	sidecar.Boot()
	return node, sidecar
}

func listenOn(n *sim.Node, address string) (err error) {
	n.Do(func() { _, err = net.Listen("tcp", address) })
	return err
}

func dialFrom(n *sim.Node, address string) (err error) {
	n.Do(func() { _, err = net.Dial("tcp", address) })
	return err
}

// sidecarProcesses tests that a node and its sidecar share their ports, but neither their files nor their fate.
func sidecarProcesses(s *fixture) {
	node, sidecar := s.bootPair()
	other := s.bootNode("b")
	s.must(listenOn(node, ":80"))
	s.must(listenOn(sidecar, ":81"))
	expectError(s, "the sidecar's Listen() on the node's port", listenOn(sidecar, ":80"), syscall.EADDRINUSE)
	expect(s, "number of the sidecar's Sockets()", len(sidecar.Sockets()), 1)
	expectError(s, "the node's Dial(localhost:81)", dialFrom(node, "localhost:81"), nil)

	node.Do(func() { s.must(os.WriteFile("/tmp/f", nil, 0o600)) })
	sidecar.Do(func() {
		_, err := os.Stat("/tmp/f")
		expectError(s, "the sidecar's Stat() of the node's file", err, os.ErrNotExist)
	})

	node.Kill()
	expectError(s, "Dial() of the killed node", dialFrom(other, "a:80"), syscall.ECONNREFUSED)
	expectError(s, "Dial() of its sidecar", dialFrom(other, "a:81"), nil)
	node.Boot()
	s.must(listenOn(node, ":80"))
	sidecar.Kill()
	expectError(s, "Dial() of the killed sidecar", dialFrom(other, "a:81"), syscall.ECONNREFUSED)
	expectError(s, "Dial() of its node", dialFrom(other, "a:80"), nil)
}

// sidecarMachine tests that a change of the machine affects both processes, whichever of them it is applied to.
func sidecarMachine(s *fixture) {
	node, sidecar := s.bootPair()
	both := []*sim.Node{node, sidecar}
	for _, target := range both {
		target.Jump(time.Hour)
		undo := target.Drift(2, 1)
		time.Sleep(time.Minute)
		undo()
		want := time.Now().Add(node.Clock().Skew)
		for _, n := range both {
			n.Do(func() {
				if got := time.Now(); got.Round(0).Sub(want).Abs() > time.Millisecond {
					s.errorf("after a jump and a drift of %s, the time on %s = %v, want %v", target.Name(), n.Name(), got, want)
				}
			})
		}
		for _, c := range []struct {
			name   string
			change func()
		}{{"Crash", target.Crash}, {"Rename", target.Rename}, {"Readdress", func() { target.Readdress() }}} {
			c.change()
			for _, n := range both {
				if n.Running() {
					s.errorf("after %s() of %s, %s runs, want it ended", c.name, target.Name(), n.Name())
					return
				}
				n.Boot()
			}
		}
	}
	expect(s, "the sidecar's Hostname() after two calls of Rename", sidecar.Hostname(), "a-v3")
}

// sidecarResolver tests that package net asks the machine's DNS port for the names that /etc/hosts lacks.
func sidecarResolver(s *fixture) {
	node, sidecar := s.bootPair()
	node.Stack().SetDNSPort(8600)
	sidecar.Go(func() {
		socket, err := net.ListenPacket("udp", ":8600")
		s.must(err)
		for b := make([]byte, 512); ; {
			n, from, err := socket.ReadFrom(b)
			s.must(err)
			b[2], b[3] = 0x80, 5 // turns the query into a response with the code REFUSED
			_, err = socket.WriteTo(b[:n], from)
			s.must(err)
		}
	})
	time.Sleep(time.Second)
	lookup := func(name string) (result string) {
		node.Do(func() {
			addresses, err := net.LookupHost(name)
			result = fmt.Sprint(addresses)
			if e, ok := errors.AsType[*net.DNSError](err); ok {
				result = fmt.Sprintf("not found at %s: %v", e.Server, e.IsNotFound)
			}
		})
		return result
	}
	expect(s, "LookupHost(db.example)", lookup("db.example"), "not found at 127.0.0.1:53: true")
	sidecar.Kill()
	expect(s, "LookupHost(db.example) without the server", lookup("db.example"), "not found at 127.0.0.1:53: false")
	expect(s, "LookupHost(a) without the server", lookup("a"), "[10.0.0.1]")
}
