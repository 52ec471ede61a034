// Package scaffold generates the files of a new cluster with ACLs, TLS and gossip encryption enabled.
package scaffold

import (
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"time"

	"github.com/hashicorp/go-uuid"

	"tribune/impl/config"
	"tribune/impl/gossip/keyring"
	"tribune/impl/pki"
	"tribune/internal/text"
)

const (
	domain = "consul"
	year   = 365 * 24 * time.Hour
)

//go:embed templates.txt
var templates string

// Agent is an agent of the cluster, or in Kubernetes all pods of a StatefulSet or DaemonSet.
type Agent struct {
	Name    string // name of the agent's directory and, except in Kubernetes, of its node
	Server  bool
	Address netip.Addr // zero in Kubernetes
}

// Options describe a cluster.
type Options struct {
	Program    string // name of the executable, as shown in the instructions
	Dir        string // absolute; where the files will be written
	Datacenter string
	Agents     []Agent  // if empty, one server on this machine
	Kubernetes bool     // generate files for Kubernetes; Agents must be empty; ConfigDir and DataDir are ignored
	ConfigDir  string   // where an agent's directory will be on its machine; empty: the agent's working directory
	DataDir    string   // data directory on each agent's machine
	DNSNames   []string // additional names for the agents' certificates
}

// File is a generated file.
type File struct {
	Name    string // relative to Options.Dir, with slashes
	Content string
	Mode    fs.FileMode
}

// cluster is the data passed to the templates.
type cluster struct {
	Options
	Servers         []Agent
	GossipKey       string
	ManagementToken string
	DNSToken        string
	AgentTokens     map[string]string // by node, or config.AnyNode

	ca        pki.Pair
	templates *template.Template
	files     []File
}

// Generate returns the files of a cluster, and instructions for starting it.
func Generate(o Options) (files []File, instructions string, err error) {
	c := &cluster{Options: o, GossipKey: keyring.NewKey(), AgentTokens: map[string]string{}}
	if err := c.complete(); err != nil {
		return nil, "", err
	}
	c.templates = template.Must(template.New("").Funcs(template.FuncMap{
		"hcl": strconv.Quote, "sh": text.ShellQuote,
		"join": func(dir, name string) string { return filepath.ToSlash(filepath.Join(dir, name)) },
	}).Parse(templates))
	if c.ca, err = pki.NewCA(pki.CAOptions{}, time.Now(), 5*year); err != nil {
		return nil, "", err
	}
	c.ManagementToken, c.DNSToken = newToken(), newToken()
	for _, a := range c.Agents {
		c.AgentTokens[c.node(a)] = newToken()
	}
	c.files = []File{
		{"ca/consul-agent-ca.pem", c.ca.Cert, 0o644},
		{"ca/consul-agent-ca-key.pem", c.ca.Key, 0o600},
		{"admin/token", c.ManagementToken + "\n", 0o600},
	}
	errs := []error{
		c.addCertificate("admin", pki.CLI.Identity(c.Datacenter, domain)),
		c.addText("admin/env.sh", c),
	}
	for _, a := range c.Agents {
		errs = append(errs, c.addAgent(a))
	}
	errs = append(errs, c.addText("README.txt", c))
	if err := cmp.Or(errs...); err != nil {
		return nil, "", err
	}
	return c.files, c.files[len(c.files)-1].Content, nil
}

// complete checks the options and fills in their defaults.
func (c *cluster) complete() error {
	switch {
	case c.Kubernetes && len(c.Agents) > 0:
		return errors.New("-kubernetes excludes -server and -client: the manifests say which agents run")
	case c.Kubernetes:
		c.Agents = []Agent{{Name: "tribune-server", Server: true}, {Name: "tribune-agent"}}
		c.ConfigDir, c.DataDir = "/consul/config", "/consul/data"
		c.DNSNames = slices.Concat(c.DNSNames, []string{"tribune", "tribune-server"}) // Kubernetes Services
	case len(c.Agents) == 0:
		c.Agents = []Agent{{Name: "server-1", Server: true, Address: netip.MustParseAddr("127.0.0.1")}}
	}
	isName := regexp.MustCompile(`^[a-z0-9]([a-z0-9_-]{0,61}[a-z0-9])?$`).MatchString
	const nameRule = "use up to 63 lower-case letters and digits, with - or _ between them"
	if !isName(c.Datacenter) {
		return fmt.Errorf("datacenter %q: %s", c.Datacenter, nameRule)
	}
	names, addresses := map[string]bool{"admin": true, "ca": true}, map[netip.Addr]bool{}
	for _, a := range c.Agents {
		switch {
		case !isName(a.Name):
			return fmt.Errorf("agent %q: %s", a.Name, nameRule)
		case names[a.Name]:
			return fmt.Errorf("agent %q: the name is taken", a.Name)
		case a.Address.IsUnspecified() || a.Address.IsValid() && addresses[a.Address]:
			return fmt.Errorf("agent %q: address %s is a wildcard or belongs to another agent", a.Name, a.Address)
		}
		names[a.Name], addresses[a.Address] = true, true
		if a.Server {
			c.Servers = append(c.Servers, a)
		}
	}
	if len(c.Servers) == 0 {
		return errors.New("a cluster needs at least one -server")
	}
	return nil
}

// node returns the node that an agent's token may write. The names of pods are not known in advance.
func (c *cluster) node(a Agent) string {
	if c.Kubernetes {
		return config.AnyNode
	}
	return a.Name
}

func (c *cluster) addAgent(a Agent) error {
	role := pki.Client
	if a.Server {
		role = pki.Server
	}
	id := role.Identity(c.Datacenter, domain)
	id.DNSNames = append(id.DNSNames, c.DNSNames...)
	if a.Address.IsValid() {
		id.IPAddresses = append(id.IPAddresses, a.Address.AsSlice())
	}
	if err := c.addCertificate(a.Name, id); err != nil {
		return err
	}
	// Leave the agent itself out of retry_join: reaching only itself would count as a successful join.
	join := slices.DeleteFunc(slices.Clone(c.Servers), func(s Agent) bool { return s == a })
	return c.addText(a.Name+"/tribune.hcl", struct {
		*cluster
		Agent
		Join  []Agent
		Token string
	}{c, a, join, c.AgentTokens[c.node(a)]})
}

func (c *cluster) addCertificate(dir string, id pki.Identity) error {
	pair, err := pki.Issue(c.ca, id, time.Now(), year)
	c.files = append(c.files,
		File{dir + "/ca.pem", c.ca.Cert, 0o644},
		File{dir + "/cert.pem", pair.Cert, 0o644},
		File{dir + "/key.pem", pair.Key, 0o600})
	return err
}

// addText renders the template named after the file's base name, and adds the result as that file.
func (c *cluster) addText(name string, data any) error {
	var text strings.Builder
	err := c.templates.ExecuteTemplate(&text, filepath.Base(name), data)
	c.files = append(c.files, File{name, text.String(), 0o600})
	return err
}

// URL returns the address of the first server's API; in Kubernetes, a local address for port forwarding.
func (c *cluster) URL() string {
	return "https://" + netip.AddrPortFrom(cmp.Or(c.Servers[0].Address, netip.MustParseAddr("127.0.0.1")), 8501).String()
}

func newToken() string {
	token, _ := uuid.GenerateUUID() // crypto/rand never fails
	return token
}
