package simnet_test

import (
	"context"
	"io"
	"net"
	"testing"
	"time"

	"tribune/netmodel"
	"tribune/sim/simnet"
)

func serveEcho(l net.Listener) {
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		_ = c.SetDeadline(time.Now().Add(time.Minute))
		go func() { _, _ = io.Copy(c, c) }()
	}
}

// echoes reports whether a byte comes back within a second.
func echoes(c net.Conn) bool {
	_ = c.SetDeadline(time.Now().Add(time.Second))
	_, _ = c.Write([]byte("x")) // the read fails too
	_, err := c.Read(make([]byte, 1))
	return err == nil
}

func TestRuleOnFlowsLeavesOtherConnectionsAlone(t *testing.T) {
	closed := simnet.Flow{Opener: "b", Acceptor: "a", Port: 80}
	connections := []struct {
		from, host, port string
		works            bool
	}{
		{"b", "a", ":80", false},
		{"b", "a", ":81", true},
		{"a", "b", ":80", true},
	}
	for _, rule := range []simnet.Rule{simnet.Block("Block", nil), simnet.Reject("Reject", nil)} {
		for _, c := range connections {
			world(t, 1, netmodel.LAN(), func(t *testing.T, n *simnet.Network, hosts map[string]*simnet.Stack) {
				l := listen(t, hosts[c.host], c.port)
				go serveEcho(l)
				address := c.host + c.port
				established := dial(t, hosts[c.from], address)
				n.Add(rule.OnFlows(func(f simnet.Flow) bool { return f == closed }))

				if got := echoes(established); got != c.works {
					t.Errorf("%s of %v: the connection from %s to %s works: %t, want %t", rule.Name, closed, c.from, address, got, c.works)
				}
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				if _, err := hosts[c.from].Dial(ctx, "tcp", address); (err == nil) != c.works {
					t.Errorf("%s of %v: Dial(%s) at %s = %v, want success: %t", rule.Name, closed, address, c.from, err, c.works)
				}
				_ = l.Close()
				time.Sleep(2 * time.Minute) // ends the echoes
			})
		}
	}
}

func TestFlowOfDatagram(t *testing.T) {
	for _, test := range []struct {
		from, to uint16
		want     simnet.Flow
	}{
		{40000, 53, simnet.Flow{Opener: "a", Acceptor: "b", Port: 53}},
		{53, 40000, simnet.Flow{Opener: "b", Acceptor: "a", Port: 53}},
		{8301, 8301, simnet.Flow{Opener: "a", Acceptor: "b", Port: 8301}},
	} {
		p := simnet.Packet{From: "a", To: "b", Protocol: simnet.UDP, FromPort: test.from, ToPort: test.to}
		if got := p.Flow(); got != test.want {
			t.Errorf("%+v.Flow() = %+v, want %+v", p, got, test.want)
		}
	}
}
