package check

import (
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

// withBrackets repairs HOST:PORT if HOST is an IPv6 address without brackets, as client libraries write it.
func withBrackets(address string) string {
	colon := strings.LastIndexByte(address, ':')
	if colon < 0 {
		return address
	}
	host, port := address[:colon], address[colon+1:]
	if _, err := strconv.ParseUint(port, 10, 16); err == nil && isIPv6(host) {
		return net.JoinHostPort(host, port)
	}
	if isIPv6(address) {
		return "[" + address + "]"
	}
	return address
}

func isIPv6(host string) bool {
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Is6()
}

// urlParts matches what precedes the host and port of a URL, these, and the rest.
var urlParts = regexp.MustCompile(`^([^/]*//(?:[^/?#]*@)?)([^/?#]*)(.*)$`)

// urlWithBrackets is withBrackets for the host of a URL.
func urlWithBrackets(url string) string {
	parts := urlParts.FindStringSubmatch(url)
	if parts == nil {
		return url
	}
	return parts[1] + withBrackets(parts[2]) + parts[3]
}
