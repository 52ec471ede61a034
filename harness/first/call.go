package first

import (
	"cmp"
	"go/ast"
	"go/token"
	"net"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// call records the flag, address or route that a function or method call defines.
func (p *Program) call(c *ast.CallExpr) {
	name, pkg := "", ""
	if s, ok := c.Fun.(*ast.SelectorExpr); ok {
		name = s.Sel.Name
		if x, ok := s.X.(*ast.Ident); ok {
			pkg = x.Name
		}
	}
	if name := cmp.Or(text(c.Args, 0), text(c.Args, 1)); pkg == "flag" && name != "" && len(c.Args) > 2 {
		p.flags = append(p.flags, "-"+name)
	}
	switch {
	case pkg == "flag" && (name == "String" || name == "StringVar"):
		p.flag(c.Args[len(c.Args)-min(len(c.Args), 3):])
	case pkg == "flag" && (name == "Int" || name == "IntVar"):
		p.portFlag(c.Args[len(c.Args)-min(len(c.Args), 3):])
	case pkg == "os" && (name == "Getenv" || name == "LookupEnv") && text(c.Args, 0) == "PORT":
		p.Env = append(p.Env, "PORT=8080")
		p.Port = "8080"
	case name == "Handle" || name == "HandleFunc":
		p.route("", text(c.Args, 0))
	case slices.Contains(methods, strings.ToUpper(name)): // r.Get or r.GET, as in chi or gin
		p.route(strings.ToUpper(name), text(c.Args, 0))
	case strings.HasPrefix(name, "Listen"): // Listen, ListenAndServe, ListenTCP, ...
		for i := range c.Args {
			p.fixedAddress(text(c.Args, i))
		}
	}
}

// field records a string field of a struct that has a JSON name.
func (p *Program) field(f *ast.Field) {
	kind, _ := f.Type.(*ast.Ident)
	if kind == nil || kind.Name != "string" || f.Tag == nil {
		return
	}
	tag := reflect.StructTag(text([]ast.Expr{f.Tag}, 0))
	if name, _, _ := strings.Cut(tag.Get("json"), ","); name != "" && name != "-" && !slices.Contains(p.fields, name) {
		p.fields = append(p.fields, name)
	}
}

// flag records a flag whose default is an address. Other machines cannot reach a loopback address,
// so the test sets the flag.
func (p *Program) flag(args []ast.Expr) {
	name, address := text(args, 0), text(args, 1)
	host, port, err := net.SplitHostPort(address)
	if err != nil || !p.listens(address) || host == "" {
		return
	}
	p.Args = append(p.Args, "-"+name, ":"+port)
}

// portFlag records a flag whose default is a port.
func (p *Program) portFlag(args []ast.Expr) {
	if len(args) < 2 || !strings.Contains(strings.ToLower(text(args, 0)), "port") {
		return
	}
	if l, ok := args[1].(*ast.BasicLit); ok {
		p.listens(":" + l.Value)
	}
}

// listens reports whether a program can listen on an address. The first such address sets p.Port.
func (p *Program) listens(address string) bool {
	host, port, err := net.SplitHostPort(address)
	if err != nil || !slices.Contains([]string{"", "localhost", "127.0.0.1", "0.0.0.0", "::", "::1"}, host) {
		return false
	}
	if n, err := strconv.Atoi(port); err != nil || n == 0 {
		return false
	}
	p.Port = cmp.Or(p.Port, port)
	return true
}

// fixedAddress records a hard-coded listen address. It sets p.Loopback if other machines cannot reach the address.
func (p *Program) fixedAddress(address string) {
	known := p.Port != ""
	host, _, _ := net.SplitHostPort(address) // listens checks the address
	if p.listens(address) && !known && slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, host) {
		p.Loopback = address
	}
}

// methods are the HTTP methods of the test's requests.
var methods = []string{"DELETE", "GET", "PATCH", "POST", "PUT"}

// parameter is the value of all parameters in the paths of requests.
const parameter = "1"

// route adds a request for a router's pattern, such as "GET /users/{id}" or "/users/:id".
func (p *Program) route(method, pattern string) {
	if first, path, found := strings.Cut(pattern, " "); found {
		method, pattern = first, strings.TrimSpace(path)
	}
	if !strings.HasPrefix(pattern, "/") || method != "" && !slices.Contains(methods, method) {
		return
	}
	parts := strings.Split(pattern, "/")
	for i, part := range parts {
		if part == "{$}" {
			parts[i] = ""
		} else if strings.HasPrefix(part, "{") || strings.HasPrefix(part, ":") || strings.HasPrefix(part, "*") {
			parts[i] = parameter
		}
	}
	p.Requests = append(p.Requests, Request{method, strings.Join(parts, "/")})
}

// methodOrAddress records HTTP methods that the source names, such as http.MethodPost or "POST", and addresses.
func (p *Program) methodOrAddress(n ast.Node) {
	name := ""
	switch n := n.(type) {
	case *ast.SelectorExpr:
		if after, ok := strings.CutPrefix(n.Sel.Name, "Method"); ok {
			name = strings.ToUpper(after)
		}
	case *ast.BasicLit:
		name = text([]ast.Expr{n}, 0)
		if _, _, err := net.SplitHostPort(name); err == nil {
			p.addresses = append(p.addresses, name)
		}
	}
	if slices.Contains(methods, name) && !slices.Contains(p.sourceMethods, name) {
		p.sourceMethods = append(p.sourceMethods, name)
	}
}

// anyMethod replaces each request without a method by requests with GET and all methods in the source:
// its handler distinguishes the methods itself.
func (p *Program) anyMethod() {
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

// text returns an argument that is a string literal, or "".
func text(args []ast.Expr, i int) string {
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
