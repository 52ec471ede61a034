package cli

import (
	"errors"
	"flag"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"tribune/impl/cli/scaffold"
)

func initCommand() command {
	return command{
		usage:    "[options] DIR",
		synopsis: "Writes the files for a new cluster with ACLs, TLS and encrypted gossip",
		about: "Writes a configuration, certificates, the gossip key and tokens for each agent\n" +
			"into DIR, which must be new or empty, and prints how to start the cluster.\n" +
			"Without -server, -client or -kubernetes, it is one server on 127.0.0.1.",
		local: true,
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			o := scaffold.Options{Program: c.name()}
			agentsFlag(f, &o.Agents, "server")
			agentsFlag(f, &o.Agents, "client")
			f.BoolVar(&o.Kubernetes, "kubernetes", false, "write the secrets for packaging/kubernetes/secure")
			f.StringVar(&o.Datacenter, "datacenter", "dc1", "`NAME` of the datacenter")
			f.StringVar(&o.ConfigDir, "config-dir", "",
				"`DIR` that will hold an agent's files on its machine; default: the agent's working directory")
			f.StringVar(&o.DataDir, "data-dir", "data", "`DIR` for an agent's state on its machine")
			dnsNamesFlag(f, &o.DNSNames, "additional-dnsname", "another DNS `NAME` by which HTTPS clients reach the agents")
			return func(args []string) error {
				if len(args) != 1 {
					return errors.New("give one directory, after the options")
				}
				return c.initCluster(args[0], o)
			}
		},
	}
}

// agentsFlag defines the flag -server or -client.
func agentsFlag(f *flag.FlagSet, agents *[]scaffold.Agent, role string) {
	n := 0
	f.Func(role, "IP `ADDRESS` of a "+role+" agent, or NAME=ADDRESS; may be repeated", func(value string) error {
		n++
		name, host, named := strings.Cut(value, "=")
		if !named {
			name, host = fmt.Sprint(role, "-", n), value
		}
		address, err := netip.ParseAddr(host)
		if err != nil || address.Zone() != "" {
			return fmt.Errorf("%q is not an IP address, or has an IPv6 zone", host)
		}
		*agents = append(*agents, scaffold.Agent{Name: name, Server: role == "server", Address: address})
		return nil
	})
}

func (c *call) initCluster(dir string, o scaffold.Options) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	if entries, _ := os.ReadDir(dir); len(entries) > 0 { // the first write reports other problems
		return fmt.Errorf("%s is not empty: choose a new directory", dir)
	}
	o.Dir = filepath.ToSlash(dir)
	files, instructions, err := scaffold.Generate(o)
	if err != nil {
		return err
	}
	for _, file := range files {
		name := filepath.Join(dir, file.Name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			return err
		}
		if err := createFile(name, file.Content, file.Mode); err != nil {
			return fmt.Errorf("%w; remove the incomplete %s before you try again", err, dir)
		}
	}
	_, err = fmt.Fprint(c.Stdout, instructions)
	return err
}
