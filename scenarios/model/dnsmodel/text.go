package dnsmodel

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/miekg/dns"
)

// This file converts questions and writes to and from the text of a scenario's steps.

// String returns the question as the arguments of dig, except that EDNS is off unless there is +bufsize, and that
// dig has no TroubleOption.
func (q Question) String() string {
	words := []string{q.name, dns.TypeToString[q.qtype]}
	add := func(needed bool, word string) {
		if needed {
			words = append(words, word)
		}
	}
	add(q.class != dns.ClassINET, fmt.Sprint("CLASS", q.class))
	add(q.TCP, "+tcp")
	add(q.size > 0, fmt.Sprint("+bufsize=", q.size))
	add(q.version > 0, fmt.Sprint("+edns=", q.version))
	add(q.size > 0 && q.subnet, subnetOption)
	add(q.trouble != "", TroubleOption+string(q.trouble))
	return strings.Join(words, " ")
}

const subnetOption = "+subnet=192.0.2.0/24"

// TroubleOption, followed by a Trouble, is the word in a question that makes the recursor Working misbehave.
const TroubleOption = "+recursor="

// ParseQuestion is the inverse of [Question.String], for an agent with these settings. The type A may be omitted.
func ParseQuestion(text string, s Settings) (Question, error) {
	words := strings.Fields(text)
	if len(words) == 0 {
		return Question{}, errors.New("the name is missing")
	}
	q := Question{name: dns.Fqdn(words[0]), qtype: dns.TypeA, class: dns.ClassINET}
	if _, valid := dns.IsDomainName(q.name); !valid {
		return q, fmt.Errorf("%q is no domain name", words[0])
	}
	for _, word := range words[1:] {
		trouble, namesTrouble := strings.CutPrefix(word, TroubleOption)
		switch qtype := dns.StringToType[strings.ToUpper(word)]; {
		case qtype != 0:
			q.qtype = qtype
		case word == "+tcp":
			q.TCP = true
		case namesTrouble && slices.Contains(troubles(), Trouble(trouble)):
			q.trouble = Trouble(trouble)
		case word == subnetOption:
			q.subnet = true
		case !scans(word, "CLASS%d", &q.class) && !scans(word, "+bufsize=%d", &q.size) && !scans(word, "+edns=%d", &q.version):
			return q, fmt.Errorf("%q is neither a type of record, such as SRV, nor +tcp or +bufsize=N", word)
		}
	}
	q.interpret(s)
	return q, nil
}

func scans[N uint8 | uint16](word, format string, n *N) bool {
	_, err := fmt.Sscanf(word, format, n)
	return err == nil
}

// interpret derives the meaning of a question from its name.
func (q *Question) interpret(s Settings) {
	name := strings.ToLower(q.name)
	for _, domain := range []string{s.Domain, s.AltDomain} {
		if len(domain) > len(q.domain) && dns.IsSubDomain(domain, name) {
			q.domain = domain
		}
	}
	if q.domain != "" {
		q.kind = q.interpretLabels(dns.SplitDomainName(strings.TrimSuffix(name, q.domain)), s)
		return
	}
	q.kind, q.domain = external, s.Domain
	labels := dns.SplitDomainName(name)
	if slices.Reverse(labels); len(labels) > 2 && labels[0] == "arpa" {
		dotted, _ := netip.ParseAddr(strings.Join(labels[2:], "."))
		q.kind, q.ip = reverse, cmp.Or(dotted, hexAddress(strings.Join(labels[2:], "")))
	}
}

// hexAddress returns the address with these digits, or the zero value.
func hexAddress(digits string) netip.Addr {
	b, _ := hex.DecodeString(digits)
	ip, _ := netip.AddrFromSlice(b)
	return ip
}

// interpretLabels interprets the labels before the domain.
func (q *Question) interpretLabels(labels []string, s Settings) kind {
	underscored := len(labels) > 1 && labels[0][0] == '_' && labels[1][0] == '_' // RFC 2782
	at := slices.IndexFunc(labels, func(l string) bool { return slices.Contains([]string{"service", "node", "query", "addr"}, l) })
	switch {
	case len(labels) == 0:
		return ofDomain
	case at < 0 && underscored:
		labels, at = slices.Insert(labels, 2, "service"), 2
	case at < 0 && isParent(labels):
		return nonTerminal
	case at < 0:
		return nonexistent
	}
	subject, keyword, scope := labels[:at], labels[at], labels[at+1:]
	if keyword == "service" {
		q.port, scope = cutPort(scope)
	}
	dc := strings.TrimSuffix(strings.Join(scope, "."), ".dc")
	isHere, lacksSubject := dc == "" || dc == datacenter, at == 0 || at == 1 && labels[0] == "_tcp"
	switch q.ip = hexAddress(labels[0]); {
	case keyword == "addr" && q.ip.IsValid():
		return ofAddress
	case lacksSubject && isHere:
		return nonTerminal
	case keyword == "addr", lacksSubject, strings.Contains(dc, "."):
		return nonexistent
	case keyword == "query":
		subject = queryLabels(subject)
	case underscored && subject[1] == "_tcp":
		subject = []string{subject[0][1:]}
	case underscored:
		subject = []string{subject[1][1:], subject[0][1:]}
	}
	q.subject, q.elsewhere = strings.Join(subject, "."), !isHere
	switch keyword {
	case "node":
		return ofNode
	case "query":
		return ofQuery
	}
	if q.subject, q.tags = subject[len(subject)-1], subject[:len(subject)-1]; len(q.tags) > 1 && !s.SeveralTags {
		q.tags = []string{strings.Join(q.tags, ".")}
	}
	return ofService
}

// queryLabels returns the labels of a prepared query's name, given those before the keyword. In the form _NAME._tcp, the name
// may have dots.
func queryLabels(labels []string) []string {
	name, protocol := labels[:len(labels)-1], labels[len(labels)-1]
	if len(name) == 0 || name[0][0] != '_' {
		return labels
	}
	isAnyProtocol := len(name) == 1 && protocol[0] == '_'
	if protocol != "_tcp" && protocol != "_udp" && !isAnyProtocol {
		return labels
	}
	return slices.Concat([]string{name[0][1:]}, name[1:])
}

// cutPort removes PORT.port from the labels that follow "service". It comes first, or after DC.dc.
func cutPort(labels []string) (port string, rest []string) {
	switch {
	case len(labels) >= 2 && labels[1] == "port":
		return labels[0], labels[2:]
	case len(labels) == 4 && labels[1] == "dc" && labels[3] == "port":
		return labels[2], labels[:2]
	}
	return "", labels
}

// isParent reports whether labels without a keyword are the end of a name in the model's datacenter.
func isParent(labels []string) bool {
	switch labels[0] {
	case "dc":
		labels = slices.Concat([]string{datacenter}, labels)
	case "port":
		labels = slices.Concat([]string{"any"}, labels)
	}
	_, labels = cutPort(labels)
	return slices.Contains([]string{"", datacenter, datacenter + ".dc"}, strings.Join(labels, "."))
}

// Append is the inverse of [Write.Request]. If the request is a write of a zone whose nodes begin with prefix, it
// returns the writes after it, and the status that the request must get. Otherwise the status is 0.
func Append(writes []Write, prefix, line, body string) (_ []Write, status int) {
	var q query
	if line == "POST /v1/query" && json.Unmarshal([]byte(body), &q) == nil && strings.HasPrefix(q.Name, "z") {
		return append(slices.Clip(writes), Write{query: &q}), 200
	}
	var r registration
	if line != "PUT /v1/catalog/register" || !strings.Contains(body, prefix) || json.Unmarshal([]byte(body), &r) != nil {
		return writes, 0
	}
	w, after := Write{node: &r.node, service: r.Service, check: r.Check}, slices.Clip(writes)
	if i := slices.IndexFunc(writes, func(w Write) bool { return w.addsNode() && w.node.Node == r.Node }); i >= 0 {
		w.node = writes[i].node
	} else {
		after = append(after, Write{node: w.node})
	}
	isOwner := func(o Write) bool { return o.node == w.node && o.service != nil && o.service.ID == w.check.ServiceID }
	switch {
	case w.check != nil && w.check.ServiceID != "" && !slices.ContainsFunc(writes, isOwner):
		return writes, 500
	case w.addsNode():
		return after, 200
	}
	return append(after, w), 200
}
