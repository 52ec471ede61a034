package dns

import (
	"net/netip"

	"github.com/miekg/dns"
)

// opt returns the OPT record of the answer, if the query had one (RFC 6891, 6.1.1). It repeats the
// client's network, and states whether the answer is meant for that network alone (RFC 7871, 7.2.1).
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

// source returns the client's address: the one given by its resolver, or else the sender's.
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
