package dns

import (
	"net/netip"

	"github.com/miekg/dns"
)

// opt returns the OPT record of the response, if the query had one (RFC 6891, 6.1.1). It echoes the EDNS
// Client Subnet option, with a scope that says whether the answer may depend on that subnet (RFC 7871, 7.2.1).
func (r *request) opt(forSubnet bool) []dns.RR {
	queryOPT := r.msg.IsEdns0()
	if queryOPT == nil {
		return nil
	}
	o := &dns.OPT{Hdr: dns.RR_Header{Name: ".", Rrtype: dns.TypeOPT}}
	o.SetUDPSize(queryMaxSize)
	o.SetDo(queryOPT.Do())
	if s := subnet(queryOPT); s != nil {
		echo := *s
		echo.SourceScope = 0
		if forSubnet {
			echo.SourceScope = s.SourceNetmask
		}
		o.Option = append(o.Option, &echo)
	}
	return []dns.RR{o}
}

func subnet(o *dns.OPT) *dns.EDNS0_SUBNET {
	for _, option := range o.Option {
		if s, ok := option.(*dns.EDNS0_SUBNET); ok {
			return s
		}
	}
	return nil
}

// source returns the client's address: the EDNS Client Subnet if the query has one with a nonzero prefix
// length, or else the sender's IP.
func (r *request) source() netip.Addr {
	if o := r.msg.IsEdns0(); o != nil {
		if s := subnet(o); s != nil && s.SourceNetmask > 0 {
			if ip, ok := netip.AddrFromSlice(s.Address); ok {
				return ip.Unmap()
			}
		}
	}
	return r.client
}
