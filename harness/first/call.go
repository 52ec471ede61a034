package first

import (
	"cmp"
	"go/ast"
	"go/token"
	"net"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// recordCall records the flag, address, route or use of $PORT that a function or method call reveals.
func (p *Program) recordCall(c *ast.CallExpr) {
	name, pkg := "", ""
	if s, ok := c.Fun.(*ast.SelectorExpr); ok {
		name = s.Sel.Name
		if x, ok := s.X.(*ast.Ident); ok {
			pkg = x.Name
		}
	}
	if name := cmp.Or(stringLiteral(c.Args, 0), stringLiteral(c.Args, 1)); pkg == "flag" && name != "" &&
		len(c.Args) > 2 {
		p.flags = append(p.flags, "-"+name)
	}
	p.recordAgentSetting(pkg, c.Args)
	switch {
	case pkg == "flag" && (name == "String" || name == "StringVar"):
		p.recordAddressFlag(c.Args[len(c.Args)-min(len(c.Args), 3):])
	case pkg == "flag" && (name == "Int" || name == "IntVar"):
		p.recordPortFlag(c.Args[len(c.Args)-min(len(c.Args), 3):])
	case pkg == "os" && (name == "Getenv" || name == "LookupEnv") && stringLiteral(c.Args, 0) == "PORT":
		p.Env = append(p.Env, "PORT=8080")
		p.Port = "8080"
	case name == "Handle" || name == "HandleFunc":
		p.recordRoute("", stringLiteral(c.Args, 0))
	case slices.Contains(methods, strings.ToUpper(name)): // r.Get or r.GET, as in chi or gin
		p.recordRoute(strings.ToUpper(name), stringLiteral(c.Args, 0))
	case strings.HasPrefix(name, "Listen"): // Listen, ListenAndServe, ListenTCP, ...
		for i := range c.Args {
			p.recordFixedAddress(stringLiteral(c.Args, i))
		}
	}
}

// recordField records the JSON name of a struct field of type string, if its tag has one.
func (p *Program) recordField(f *ast.Field) {
	kind, _ := f.Type.(*ast.Ident)
	if kind == nil || kind.Name != "string" || f.Tag == nil {
		return
	}
	tag := reflect.StructTag(stringLiteral([]ast.Expr{f.Tag}, 0))
	if name, _, _ := strings.Cut(tag.Get("json"), ","); name != "" && name != "-" && !slices.Contains(p.fields, name) {
		p.fields = append(p.fields, name)
	}
}

// recordAddressFlag records a flag whose default is a listen address. If the address has a host, the test sets the
// flag to the port alone: the host may be a loopback address, which other machines cannot reach.
func (p *Program) recordAddressFlag(args []ast.Expr) {
	name, address := stringLiteral(args, 0), stringLiteral(args, 1)
	host, port, err := net.SplitHostPort(address)
	if err != nil || !p.recordListenAddress(address) || host == "" {
		return
	}
	p.Args = append(p.Args, "-"+name, ":"+port)
}

// wordWithPort matches English words that contain "port" but do not name one.
var wordWithPort = regexp.MustCompile(`(?i)\b(re|ex|im|sup|trans|view|pass)port|portion|portal`)

// isPortFlag reports whether a flag has a name such as port, http-port, listenPort or adminport, unlike report or
// export-batch.
func isPortFlag(name string) bool {
	return strings.Contains(strings.ToLower(wordWithPort.ReplaceAllString(words(name), "")), "port")
}

var camelCase = regexp.MustCompile(`([a-z])([A-Z])`)

// recordPortFlag records the default of an integer flag as the port, if the flag's name is that of a port and
// no port is known yet.
func (p *Program) recordPortFlag(args []ast.Expr) {
	if len(args) < 2 || !isPortFlag(stringLiteral(args, 0)) {
		return
	}
	if l, ok := args[1].(*ast.BasicLit); ok {
		p.recordListenAddress(":" + l.Value)
	}
}

// recordListenAddress reports whether an address has a wildcard or loopback host and a nonzero numeric port. It sets
// p.Port from such an address, unless the port is already known.
func (p *Program) recordListenAddress(address string) bool {
	host, port, err := net.SplitHostPort(address)
	if err != nil || !slices.Contains([]string{"", "localhost", "127.0.0.1", "0.0.0.0", "::", "::1"}, host) {
		return false
	}
	if n, err := strconv.Atoi(port); err != nil || n == 0 || p.isAgentAddress(address) {
		return false
	}
	p.Port = cmp.Or(p.Port, port)
	return true
}

// recordFixedAddress records a hard-coded listen address, unless the port is already known. It sets p.Loopback if
// other machines cannot reach the address.
func (p *Program) recordFixedAddress(address string) {
	hadPort := p.Port != ""
	host, _, _ := net.SplitHostPort(address) // recordListenAddress validates the address
	if p.recordListenAddress(address) && !hadPort && slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, host) {
		p.Loopback = address
	}
}

// methods are the HTTP methods of the test's requests.
var methods = []string{"DELETE", "GET", "PATCH", "POST", "PUT"}

// paramValue replaces every path parameter, such as {id}, in the test's requests.
const paramValue = "1"

// recordRoute adds a request for a router's pattern, such as "GET /users/{id}" or "/users/:id". It ignores
// patterns with a host, and methods that the test does not use.
func (p *Program) recordRoute(method, pattern string) {
	if first, path, found := strings.Cut(pattern, " "); found {
		method, pattern = first, strings.TrimSpace(path)
	}
	if !strings.HasPrefix(pattern, "/") || method != "" && !slices.Contains(methods, method) {
		return
	}
	segments := strings.Split(pattern, "/")
	for i, segment := range segments {
		if segment == "{$}" {
			segments[i] = ""
		} else if strings.HasPrefix(segment, "{") || strings.HasPrefix(segment, ":") || strings.HasPrefix(segment, "*") {
			segments[i] = paramValue
		}
	}
	p.Requests = append(p.Requests, Request{method, strings.Join(segments, "/")})
}

// recordMethodOrAddress records n if it is an address, or an HTTP method that the test can use, such as
// http.MethodPost or "POST".
func (p *Program) recordMethodOrAddress(n ast.Node) {
	name := ""
	switch n := n.(type) {
	case *ast.SelectorExpr:
		if after, ok := strings.CutPrefix(n.Sel.Name, "Method"); ok {
			name = strings.ToUpper(after)
		}
	case *ast.BasicLit:
		name = stringLiteral([]ast.Expr{n}, 0)
		if _, _, err := net.SplitHostPort(name); err == nil {
			p.addresses = append(p.addresses, name)
		}
	}
	if slices.Contains(methods, name) && !slices.Contains(p.sourceMethods, name) {
		p.sourceMethods = append(p.sourceMethods, name)
	}
}

// expandMethods replaces each request without a method by requests with GET and each of p.sourceMethods:
// its handler may distinguish the methods itself.
func (p *Program) expandMethods() {
	var all []Request
	for _, r := range p.Requests {
		if r.Method != "" {
			all = append(all, r)
			continue
		}
		for _, method := range append([]string{"GET"}, p.sourceMethods...) {
			all = append(all, Request{method, r.Path})
		}
	}
	slices.SortFunc(all, func(a, b Request) int {
		return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Method, b.Method))
	})
	p.Requests = slices.Compact(all)
}

// stringLiteral returns the value of args[i] if it is a string literal, and "" otherwise.
func stringLiteral(args []ast.Expr, i int) string {
	if i >= len(args) {
		return ""
	}
	l, ok := args[i].(*ast.BasicLit)
	if !ok || l.Kind != token.STRING {
		return ""
	}
	s, err := strconv.Unquote(l.Value)
	if err != nil {
		return ""
	}
	return s
}
