package first

import (
	"cmp"
	"go/ast"
	"net"
	"regexp"
	"slices"
	"strings"
)

// peerWord matches a word in the name of an address that is for other nodes or for tools, and not for clients.
var peerWord = regexp.MustCompile(`(?i)\b(peer|raft|gossip|cluster|serf|memberlist|replica|metrics|pprof|debug)`)

// words separates the words of a name such as raftAddr or raft_addr by hyphens.
func words(name string) string {
	return camelCase.ReplaceAllString(strings.ReplaceAll(name, "_", "-"), "$1-$2")
}

// isForPeers reports whether n gives a value to a variable, field or flag whose name has a peerWord.
func isForPeers(n ast.Node) bool {
	name := ""
	switch n := n.(type) {
	case *ast.AssignStmt:
		name = lastName(n.Lhs[0])
	case *ast.ValueSpec:
		name = n.Names[0].Name
	case *ast.KeyValueExpr:
		name = lastName(n.Key)
	case *ast.CallExpr:
		if s, ok := n.Fun.(*ast.SelectorExpr); ok && lastName(s.X) == "flag" {
			name = cmp.Or(stringLiteral(n.Args, 0), stringLiteral(n.Args, 1))
		}
	}
	return peerWord.MatchString(words(name))
}

// lastName returns the name of a variable or a field, or "" for another expression.
func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}

// portInText matches a port within an address, a URL or a list of them.
var portInText = regexp.MustCompile(`:([0-9]{2,5})\b`)

// recordForPeers records a part of the source for which isForPeers holds. Its ports go to p.peerPorts.
func (p *Program) recordForPeers(part ast.Node) {
	port, loopback := p.Port, p.Loopback
	p.Port = ""
	ast.Inspect(part, func(n ast.Node) bool {
		p.record(n)
		if l, ok := n.(*ast.BasicLit); ok {
			for _, match := range portInText.FindAllStringSubmatch(l.Value, -1) {
				p.peerPorts = append(p.peerPorts, match[1])
			}
		}
		return true
	})
	if p.Port != "" {
		p.peerPorts = append(p.peerPorts, p.Port)
	}
	p.Port, p.Loopback = port, loopback
}

// guessPort takes the port from the addresses in the source, if no call has revealed one. It takes a port that seems to
// be for peers only if there are routes and no other port: the peers then use the clients' port.
func (p *Program) guessPort() {
	for _, address := range p.addresses {
		_, port, _ := net.SplitHostPort(address) // recordMethodOrAddress has validated it
		if !slices.Contains(p.peerPorts, port) {
			p.recordFixedAddress(address)
		}
	}
	if len(p.Requests) == 0 {
		return
	}
	for _, address := range p.addresses {
		p.recordFixedAddress(address)
	}
}
