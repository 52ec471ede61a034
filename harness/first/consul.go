package first

import (
	"fmt"
	"go/ast"
	"regexp"
	"slices"
	"strings"
)

const (
	consulRepository = "github.com/hashicorp/consul"
	agentPackage     = "tribune/cmd/tribune"
	// agentPlaceholder is harness.AgentAddress. Importing that package would make this one take minutes to build.
	agentPlaceholder = "{agent}"
)

// consulClient matches the import path of Consul's client, on a line of its own.
var consulClient = regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(consulRepository) + `/api(/v\d+)?$`)

// usesConsul reports whether the program in a directory of the module imports Consul's client, directly or not.
func (m module) usesConsul(dir string) bool {
	isConsul := func(r requirement) bool { return strings.HasPrefix(r.Path+"/", consulRepository+"/") }
	if !slices.ContainsFunc(m.Require, isConsul) { // spares other programs the download of their libraries
		return false
	}
	packages, err := runGo(dir, "list", "-e", "-deps", ".")
	return err != nil || consulClient.Match(packages) // after an error, the requirement is the best guess
}

var (
	// agentAddress matches the address or URL of an agent's HTTP API. Its group is the scheme.
	agentAddress = regexp.MustCompile(`^(http://)?[^/]*:8500/?$`)
	variableName = regexp.MustCompile(`^[A-Z][A-Z0-9_]+$`)
)

// isAgentAddress reports whether an address is that of the program's agent, and so none on which it listens.
func (p *Program) isAgentAddress(address string) bool {
	return p.Consul && agentAddress.MatchString(address)
}

// recordAgentSetting sets a flag or an environment variable to the node's agent, if a call gives it such an address as its
// default: flag.String("consul", "localhost:8500", "") or getenv("CONSUL_ADDR", "localhost:8500").
func (p *Program) recordAgentSetting(pkg string, args []ast.Expr) {
	for i := 1; i < len(args); i++ {
		name := stringLiteral(args, i-1)
		address := stringLiteral(args, i)
		if name == "" || !p.isAgentAddress(address) {
			continue
		}
		value := agentAddress.ReplaceAllString(address, "${1}"+agentPlaceholder)
		switch {
		case pkg == "flag":
			p.Args = append(p.Args, "-"+name, value)
		case variableName.MatchString(name):
			p.Env = append(p.Env, fmt.Sprintf("%s=%s", name, value))
		}
	}
}
