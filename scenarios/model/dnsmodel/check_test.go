package dnsmodel

import (
	"strings"
	"testing"

	"github.com/miekg/dns"

	"tribune/scenarios/model/aclmodel"
)

func TestCheck(t *testing.T) {
	const (
		srv1 = "db.service.consul. 5 SRV 1 0 80 n1.node.dc1.consul."
		srv2 = "db.service.consul. 5 SRV 1 0 80 n2.node.dc1.consul."
		a1   = "n1.node.dc1.consul. 5 A 10.0.0.1"
		a2   = "n2.node.dc1.consul. 5 A 10.0.0.2"
	)
	n1, n2 := &node{Node: "n1", Address: "10.0.0.1"}, &node{Node: "n2", Address: "10.0.0.2"}
	db := &service{ID: "i", Service: "db", Port: 80}
	writes := []Write{{node: n1}, {node: n2}, {node: n1, service: db}, {node: n2, service: db}}
	q := Question{name: "db.service.consul.", qtype: dns.TypeSRV, class: dns.ClassINET, domain: "consul.", subject: "db"}

	type list = []string
	hide := func(c *Conditions) {
		c.Token.Rules = aclmodel.Rules{{Resource: "node", Name: "n2", Level: aclmodel.Deny}}
	}
	limit := func(c *Conditions) { c.Settings.UDPAnswerLimit = 1 }
	for name, c := range map[string]struct {
		change        func(*Conditions)
		rcode         int
		answer, extra list
		want          string
	}{
		"any order":          {answer: list{srv2, srv1}, extra: list{a1, a2}},
		"missing instance":   {answer: list{srv1}, extra: list{a1}, want: "want 2 of"},
		"repeated instance":  {answer: list{srv1, srv1}, extra: list{a1}, want: "wrong or repeated"},
		"wrong TTL":          {answer: list{strings.Replace(srv1, " 5 ", " 6 ", 1), srv2}, want: "wrong or repeated"},
		"missing address":    {answer: list{srv1, srv2}, extra: list{a1}, want: "lacks"},
		"stale":              {change: func(c *Conditions) { c.Known = 3 }, answer: list{srv1}, extra: list{a1}},
		"no state had that":  {change: func(c *Conditions) { c.Known = 0 }, answer: list{srv2}, extra: list{a2}, want: "older states"},
		"hidden":             {change: hide, answer: list{srv1}, extra: list{a1}},
		"hidden, but listed": {change: hide, answer: list{srv1, srv2}, extra: list{a1, a2}, want: "wrong or repeated"},
		"hidden address":     {change: hide, answer: list{srv1}, extra: list{a1, a2}, want: "want only"},
		"limited":            {change: limit, answer: list{srv2}, extra: list{a2}},
		"beyond the limit":   {change: limit, answer: list{srv1, srv2}, extra: list{a1, a2}, want: "want 1 of"},
		"failure":            {rcode: dns.RcodeServerFailure, want: "the rcode is SERVFAIL"},
		"failure in a fault": {change: func(c *Conditions) { c.Disturbed = true }, rcode: dns.RcodeServerFailure},
		"truncated silently": {
			change: func(c *Conditions) { c.Settings.UDPAnswerLimit, c.Settings.EnableTruncate = 1, true },
			answer: list{srv2}, extra: list{a2}, want: "the flag TC is false, want true",
		},
	} {
		conditions := &Conditions{Writes: writes, Known: len(writes),
			Settings: Settings{Answers: Answers{DisableCompression: true, ServiceTTL: map[string]seconds{"*": 9, "d*": 5}}}}
		if c.change != nil {
			c.change(conditions)
		}
		m := new(dns.Msg).SetRcode(q.Msg(), c.rcode)
		m.Authoritative, m.Answer, m.Extra = c.rcode == dns.RcodeSuccess, parse(t, c.answer), parse(t, c.extra)
		response, err := m.Pack()
		if err != nil {
			t.Fatal(err)
		}
		if err := conditions.Check(q, response); (err == nil) != (c.want == "") ||
			err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: Check() = %v, want an error only if this text is not empty, and with it: %q", name, err, c.want)
		}
	}
}

// Two instances have the same SRV record, and only the node of one has metadata.
func TestTruncationOfOneOfTwoEqualInstances(t *testing.T) {
	q := Question{name: "db.service.consul.", qtype: dns.TypeSRV, class: dns.ClassINET, domain: "consul.", subject: "db"}
	db := &service{ID: "i", Service: "db", Address: "10.0.0.9", Port: 80}
	for _, c := range []struct {
		metaSize                   int
		earlier, truncated, wantOK bool
	}{
		{metaSize: 500, truncated: false, wantOK: true},
		{metaSize: 500, truncated: true, wantOK: false},
		{metaSize: 500, earlier: true, truncated: true, wantOK: true},  // the agent chose n1, whose TXT record does not fit
		{metaSize: 500, earlier: true, truncated: false, wantOK: true}, // it chose n2
		{metaSize: 5, earlier: true, truncated: true, wantOK: false},
	} {
		n1 := &node{Node: "n1", Address: "10.0.0.1", NodeMeta: map[string]string{"k": strings.Repeat("x", c.metaSize)}}
		n2 := &node{Node: "n2", Address: "10.0.0.2"}
		writes := []Write{{node: n1}, {node: n2}, {node: n1, service: db}, {node: n2, service: db}}
		conditions := &Conditions{Writes: writes, Known: len(writes), MayBeEarlier: c.earlier}
		conditions.Settings.DisableCompression = true
		conditions.Settings.EnableTruncate = true
		conditions.Settings.NodeMetaTXT = true

		m := new(dns.Msg).SetReply(q.Msg())
		m.Authoritative = true
		m.Truncated = c.truncated
		m.Answer = parse(t, []string{"db.service.consul. 0 SRV 1 0 80 0a000009.addr.dc1.consul."})
		m.Extra = parse(t, []string{"0a000009.addr.dc1.consul. 0 A 10.0.0.9"})
		response, err := m.Pack()
		if err != nil {
			t.Fatal(err)
		}
		if err := conditions.Check(q, response); (err == nil) != c.wantOK {
			t.Errorf("%+v: Check() = %v, want success: %t", c, err, c.wantOK)
		}
	}
}

// Either instance fits into 512 bytes with its metadata, and both fit without.
func TestMetadataGoesBeforeAnInstance(t *testing.T) {
	text := strings.Repeat("x", 250)
	var (
		srv1 = "db.service.consul. 0 SRV 1 0 80 n1.node.dc1.consul."
		srv2 = "db.service.consul. 0 SRV 1 0 80 n2.node.dc1.consul."
		a1   = "n1.node.dc1.consul. 0 A 10.0.0.1"
		a2   = "n2.node.dc1.consul. 0 A 10.0.0.2"
		txt1 = "n1.node.dc1.consul. 0 TXT k=" + text
	)
	q := Question{name: "db.service.consul.", qtype: dns.TypeSRV, class: dns.ClassINET, domain: "consul.", subject: "db"}
	db := &service{ID: "i", Service: "db", Port: 80}
	n1 := &node{Node: "n1", Address: "10.0.0.1", NodeMeta: map[string]string{"k": text}}
	n2 := &node{Node: "n2", Address: "10.0.0.2", NodeMeta: map[string]string{"k": text}}
	writes := []Write{{node: n1}, {node: n2}, {node: n1, service: db}, {node: n2, service: db}}
	type list = []string
	for name, c := range map[string]struct {
		answer, extra       list
		mayDisplace, wantOK bool
	}{
		"without metadata":                {answer: list{srv1, srv2}, extra: list{a1, a2}, wantOK: true},
		"displaced":                       {answer: list{srv1}, extra: list{a1, txt1}},
		"displaced in an earlier release": {answer: list{srv1}, extra: list{a1, txt1}, mayDisplace: true, wantOK: true},
		"left out although there is room": {answer: list{srv1}, extra: list{a1}},
		"metadata in place of an address": {answer: list{srv1, srv2}, extra: list{a1, txt1}},
	} {
		conditions := &Conditions{Writes: writes, Known: len(writes), MayDisplace: c.mayDisplace}
		conditions.Settings.DisableCompression = true
		conditions.Settings.NodeMetaTXT = true

		m := new(dns.Msg).SetReply(q.Msg())
		m.Authoritative = true
		m.Answer = parse(t, c.answer)
		m.Extra = parse(t, c.extra)
		response, err := m.Pack()
		if err != nil {
			t.Fatal(err)
		}
		if err := conditions.Check(q, response); (err == nil) != c.wantOK {
			t.Errorf("%s: Check() = %v, want success: %t", name, err, c.wantOK)
		}
	}
}

func TestPorts(t *testing.T) {
	n := &node{Node: "n1", Address: "10.0.0.1"}
	db := &service{ID: "i", Service: "db", Ports: []port{{"admin", 81, false}, {"http", 80, true}}}
	for _, c := range []struct {
		name, port      string
		earlier, wantOK bool
	}{
		{name: "db.service.consul.", port: "80", wantOK: true},
		{name: "db.service.consul.", port: "0"},
		{name: "db.service.consul.", port: "0", earlier: true, wantOK: true},
		{name: "db.service.admin.port.consul.", port: "81", wantOK: true},
		{name: "db.service.admin.port.consul.", port: "80"},
		{name: "db.service.other.port.consul.", port: "80"},
	} {
		conditions := &Conditions{Writes: []Write{{node: n}, {node: n, service: db}}, Known: 2, MayBeEarlier: c.earlier}
		conditions.Settings.Domain = "consul."
		conditions.Settings.DisableCompression = true
		q, err := ParseQuestion(c.name+" SRV", conditions.Settings)
		if err != nil {
			t.Fatal(err)
		}

		m := new(dns.Msg).SetReply(q.Msg())
		m.Authoritative = true
		m.Answer = parse(t, []string{c.name + " 0 SRV 1 0 " + c.port + " n1.node.dc1.consul."})
		m.Extra = parse(t, []string{"n1.node.dc1.consul. 0 A 10.0.0.1"})
		response, err := m.Pack()
		if err != nil {
			t.Fatal(err)
		}
		if err := conditions.Check(q, response); (err == nil) != c.wantOK {
			t.Errorf("%+v: Check() = %v, want success: %t", c, err, c.wantOK)
		}
	}
}

func parse(t *testing.T, texts []string) (all []dns.RR) {
	t.Helper()
	for _, text := range texts {
		rr, err := dns.NewRR(text)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, rr)
	}
	return all
}
