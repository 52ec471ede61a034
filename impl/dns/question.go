package dns

import (
	"strings"

	"github.com/miekg/dns"
)

// kind is the kind of object that a name stands for.
type kind uint8

const (
	nonexistent      kind = iota // the name does not exist
	emptyNonTerminal             // a name without records, but with names below it
	apex                         // the domain itself
	service                      // NAME.service
	node                         // NAME.node
	address                      // HEX.addr
	prepared                     // NAME.query
)

// question is a parsed name.
type question struct {
	kind kind
	name string   // the service, node or query name, or an address in hexadecimal
	tags []string // tags that an instance must have

	datacenter string // if empty, the agent's datacenter
}

// grammar holds the settings of the parser.
type grammar struct {
	severalTags bool
}

// parse parses a lower-case name in domain. The rightmost keyword or label with a leading underscore
// decides the kind of the name, so that a service may be called "node".
func (g grammar) parse(name, domain string) question {
	labels := dns.SplitDomainName(name)
	labels = labels[:len(labels)-dns.CountLabel(domain)]
	if len(labels) == 0 {
		return question{kind: apex}
	}
	for i := len(labels) - 1; i >= 0; i-- {
		switch label := labels[i]; {
		case label == "service":
			return g.parseLabels(service, labels[:i], labels[i+1:])
		case label == "node":
			return g.parseLabels(node, labels[:i], labels[i+1:])
		case label == "addr":
			return g.parseLabels(address, labels[:i], labels[i+1:])
		case label == "query":
			return g.parseLabels(prepared, labels[:i], labels[i+1:])
		case label == "connect", label == "virtual", label == "ingress":
			return question{} // no service mesh
		case underscored(label): // RFC 2782, ".service" is optional
			return g.parseLabels(service, labels[:i+1], labels[i+1:])
		}
	}
	if len(labels) == 1 && labels[0] == "dc" {
		return question{kind: emptyNonTerminal}
	}
	return g.parseLabels(emptyNonTerminal, nil, labels)
}

// parseLabels parses the labels before and after the keyword that decides the kind. Those after it must be
// DC, DC.dc or none.
func (g grammar) parseLabels(k kind, before, after []string) question {
	q := g.parsePrefix(k, before)
	switch {
	case len(after) == 1, len(after) == 2 && after[1] == "dc":
		q.datacenter = after[0]
	case len(after) > 0:
		return question{}
	}
	return q
}

// parsePrefix parses the labels before the keyword.
func (g grammar) parsePrefix(k kind, labels []string) question {
	last := len(labels) - 1
	switch {
	case len(labels) == 0:
		return question{kind: emptyNonTerminal}
	case k == address && len(labels) > 1:
		return question{}
	case k == address, k == node:
		return question{kind: k, name: strings.Join(labels, ".")}
	case len(labels) == 1 && underscored(labels[0]):
		return question{kind: emptyNonTerminal} // _tcp.service: the parent of _NAME._tcp.service
	case len(labels) == 2 && underscored(labels[0]) && underscored(labels[1]):
		q := question{kind: k, name: labels[0][1:]}
		if tag := labels[1][1:]; k == service && tag != "tcp" {
			q.tags = []string{tag}
		}
		return q
	case k == prepared:
		return question{kind: k, name: strings.Join(labels, ".")}
	case last == 0:
		return question{kind: k, name: labels[0]}
	case g.severalTags:
		return question{kind: k, name: labels[last], tags: labels[:last]}
	}
	return question{kind: k, name: labels[last], tags: []string{strings.Join(labels[:last], ".")}}
}

func underscored(label string) bool { return len(label) > 1 && label[0] == '_' }
