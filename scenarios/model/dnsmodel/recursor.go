package dnsmodel

import (
	"cmp"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"
)

// A Recursor is the address of a simulated upstream server on the agent's machine.
type Recursor string

// The recursors.
const (
	Working Recursor = "127.0.0.1:5301" // knows only externalHost, and has the Trouble of the current question
	Failing Recursor = "127.0.0.1:5302" // responds with SERVFAIL
	Spare   Recursor = "127.0.0.1:5303" // is like Working, but never in trouble
)

// A Trouble is a way in which a recursor misbehaves. The zero value stands for none.
type Trouble string

// The troubles.
const (
	Slow     Trouble = "slow"     // it needs most of recursor_timeout for each response
	ServFail Trouble = "servfail" // it responds with SERVFAIL
	Refused  Trouble = "refused"  // it responds with REFUSED
	Silent   Trouble = "silent"   // it does not respond
	Down     Trouble = "down"     // its port is closed
)

func troubles() []Trouble { return []Trouble{Slow, ServFail, Refused, Silent, Down} }

// nextTrouble returns the trouble for the next question. It mostly stays the same, whatever happens to the agent in between.
func (z *Zone) nextTrouble(rng *rand.Rand) Trouble {
	const meanLength = 15 // questions
	if rng.IntN(meanLength) == 0 {
		z.trouble = pick(rng, "", "", "", Slow, pick(rng, troubles()...), pick(rng, troubles()...))
	}
	return z.trouble
}

// Trouble returns the trouble of a recursor during a question.
func (r Recursor) Trouble(q Question) Trouble {
	switch r {
	case Working:
		return q.trouble
	case Failing:
		return ServFail
	}
	return ""
}

// resolves reports whether one of the recursors gives the agent an answer in time. As in Consul, the agent tries the next one
// after an error, a timeout, or a code other than NOERROR and NXDOMAIN.
func (s Settings) resolves(q Question) bool {
	return slices.ContainsFunc(s.Recursors, func(r Recursor) bool { return r.Trouble(q) == "" || r.Trouble(q) == Slow })
}

// Delay returns the time that a recursor takes to respond to an agent with these settings. That of a slow one is over half of
// the timeout, so that a query which is sent again gets the response to its first copy, and to no other.
func (t Trouble) Delay(s Settings) time.Duration {
	const defaultTimeout = 2
	if t != Slow {
		return 0
	}
	return time.Duration(cmp.Or(s.RecursorTimeout, defaultTimeout)) * time.Second * 6 / 10
}

const (
	externalHost = "db.example.com."
	missingHost  = "gone.example.com."
	upstreamTTL  = 300
)

// upstreamAddresses returns the addresses of externalHost. There are more than udp_answer_limit allows of instances.
func upstreamAddresses(qtype uint16) []string {
	switch qtype {
	case dns.TypeA:
		return []string{"192.0.2.1", "192.0.2.2", "192.0.2.3", "192.0.2.4"}
	case dns.TypeAAAA:
		return []string{"2001:db8::1"}
	}
	return nil
}

// Respond returns the response to a query of a recursor with this trouble, or nil if it sends none.
func (t Trouble) Respond(query *dns.Msg) *dns.Msg {
	m, q := new(dns.Msg).SetReply(query), query.Question[0]
	switch {
	case t == Silent:
		return nil
	case t == ServFail:
		m.Rcode = dns.RcodeServerFailure
	case t == Refused:
		m.Rcode = dns.RcodeRefused
	case !strings.EqualFold(q.Name, externalHost):
		m.Rcode = dns.RcodeNameError
	default:
		h := dns.RR_Header{Name: q.Name, Rrtype: q.Qtype, Class: dns.ClassINET, Ttl: upstreamTTL}
		for _, address := range upstreamAddresses(q.Qtype) {
			if q.Qtype == dns.TypeA {
				m.Answer = append(m.Answer, &dns.A{Hdr: h, A: net.ParseIP(address)})
			} else {
				m.Answer = append(m.Answer, &dns.AAAA{Hdr: h, AAAA: net.ParseIP(address)})
			}
		}
	}
	return m
}
