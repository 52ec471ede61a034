package sim_test

import (
	"context"
	"fmt"
	"net"
	"time"

	"tribune/sim"
	"tribune/sim/simdisk"
)

// ownResolvers tests that processes that share their package-level variables still resolve names independently.
func ownResolvers(s *fixture) {
	boot := func(name, hosts, order, server string) *sim.Node {
		n := s.bootNode(name)
		view := simdisk.ViewOf(n.Disk())
		s.must(view.ProvideFile("/etc/hosts", []byte(hosts+"\n")))
		s.must(view.ProvideFile("/etc/nsswitch.conf", []byte("hosts: "+order+"\n")))
		s.must(view.ProvideFile("/etc/resolv.conf", []byte("nameserver "+server+"\n")))
		return n
	}
	lookup := func(n *sim.Node, name string) (result string) {
		n.Do(func() {
			ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
			defer cancel()
			ips, err := net.DefaultResolver.LookupIP(ctx, "ip4", name)
			result = fmt.Sprint(ips)
			if e, ok := err.(*net.DNSError); ok {
				result = "an error from " + e.Server
			}
		})
		return result
	}
	a := boot("a", "10.1.0.1 db web", "files", "10.0.0.1")
	b := boot("b", "10.1.0.2 db", "files dns", "10.0.0.2")
	expect(s, "db on a", lookup(a, "db"), "[10.1.0.1]")
	expect(s, "db on b", lookup(b, "db"), "[10.1.0.2]")
	expect(s, "web on b", lookup(b, "web"), "an error from 10.0.0.2:53")

	_, err := b.Stack().ListenPacket(context.Background(), "udp", ":53") // never responds
	s.must(err)
	s.Go(func() { lookup(b, "web") })
	time.Sleep(time.Second)
	b.Kill()
	expect(s, "web on a, after b has died in its lookup", lookup(a, "web"), "[10.1.0.1]")
}

// aliases tests that a process has the names of its Main.Aliases, which follow their machines.
func aliases(s *fixture) {
	a, b := s.node("a"), s.node("b")
	lookup := func(aliases map[string]string) string {
		return s.output(a, sim.Main{Aliases: aliases, Func: func() {
			addresses, _ := net.LookupHost("db") // an error shows as an empty list
			fmt.Println(addresses)
		}})
	}
	expect(s, "db as an alias of b", lookup(map[string]string{"db": "b"}), "[10.0.0.2]")
	b.Readdress()
	expect(s, "db after b has moved", lookup(map[string]string{"db": "b"}), "[172.16.0.1]")
	expect(s, "db in a process without aliases", lookup(nil), "[]")
}
