package system

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"

	"github.com/hashicorp/go-sockaddr/template"
	"golang.org/x/net/http/httpproxy"
)

// ListenPacket opens a UDP socket, and requests a large receive buffer for bursts of gossip or DNS queries.
func ListenPacket(ctx context.Context, address string) (net.PacketConn, error) {
	var c net.ListenConfig
	conn, err := c.ListenPacket(ctx, "udp", address)
	if udp, ok := conn.(*net.UDPConn); ok {
		_ = udp.SetReadBuffer(receiveBufferSize) // the kernel may grant less
	}
	return conn, err
}

// receiveBufferSize is what ListenPacket requests, in bytes. With the kernel's default, bursts can be lost.
const receiveBufferSize = 2 << 20

// Dial opens a connection to an address; the context bounds the time to connect.
func Dial(ctx context.Context, network, address string) (net.Conn, error) {
	var d net.Dialer
	return d.DialContext(ctx, network, address)
}

// LookupHost resolves a name to IP addresses in text form, sorted.
func LookupHost(ctx context.Context, name string) ([]string, error) {
	addrs, err := net.DefaultResolver.LookupHost(ctx, name)
	if err != nil {
		return nil, err
	}
	slices.Sort(addrs)
	return addrs, nil
}

// Addrs lists the unicast addresses of the machine's active interfaces, except loopback and
// link-local ones.
func Addrs() ([]netip.Addr, error) {
	interfaces, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	var addrs []netip.Addr
	for _, i := range interfaces {
		if i.Flags&net.FlagUp == 0 {
			continue
		}
		found, err := i.Addrs()
		if err != nil {
			return nil, err
		}
		for _, a := range found {
			p, err := netip.ParsePrefix(a.String())
			if err != nil {
				continue // not an IP network
			}
			if ip := p.Addr().Unmap(); ip.IsGlobalUnicast() && !ip.IsLoopback() {
				addrs = append(addrs, ip)
			}
		}
	}
	return addrs, nil
}

// Proxy returns the proxy for a request according to the current environment (HTTP_PROXY, HTTPS_PROXY, NO_PROXY), which
// package net/http reads only once. It returns nil for a direct connection.
func Proxy(r *http.Request) (*url.URL, error) { return httpproxy.FromEnvironment().ProxyFunc()(r.URL) }

// Expand evaluates the address templates in text, such as {{ GetInterfaceIP "eth0" }}. Their
// syntax is that of github.com/hashicorp/go-sockaddr/template.
// A template for a missing interface expands to the empty string.
func Expand(text string) (string, error) { return template.Parse(text) }
