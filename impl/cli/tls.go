package cli

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"net"
	"net/url"
	"os"
	"strings"
	"time"

	"tribune/impl/pki"
	"tribune/impl/pki/tlsconfig"
)

func securityCommands() map[string]command {
	const group = "<subcommand> [options]"
	return map[string]command{
		"init":    initCommand(),
		"keygen":  keygenCommand(),
		"keyring": keyringCommand(),
		"tls": {usage: group, synopsis: "Creates CAs and certificates",
			about: "Creates a certificate authority, and certificates for agents and the CLI."},
		"tls ca":          {usage: group, synopsis: "Helpers for CAs", about: "Creates a certificate authority."},
		"tls cert":        {usage: group, synopsis: "Helpers for certificates", about: "Creates certificates."},
		"tls ca create":   caCreateCommand(),
		"tls cert create": certCreateCommand(),
	}
}

const maxValidityDays = 36500

// validity converts the value of the -days flag to a duration.
func validity(days int) (time.Duration, error) {
	if days < 1 || days > maxValidityDays {
		return 0, fmt.Errorf("-days: %d is not between 1 and %d", days, maxValidityDays)
	}
	return time.Duration(days) * 24 * time.Hour, nil
}

// dnsNamesFlag defines a repeatable flag whose values are names in a certificate.
func dnsNamesFlag(f *flag.FlagSet, names *[]string, name, usage string) {
	f.Func(name, usage+"; may be repeated", func(value string) error {
		if value = strings.TrimSpace(value); value != "" {
			*names = append(*names, value)
		}
		return nil
	})
}

func caCreateCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Creates a certificate authority",
		about:    "Writes DOMAIN-agent-ca.pem and DOMAIN-agent-ca-key.pem to the current directory.",
		local:    true,
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			var o pki.CAOptions
			days := f.Int("days", 1825, "`NUMBER` of days for which the CA is valid")
			domain := f.String("domain", "consul", "`DOMAIN` of the cluster")
			nameConstraint := f.Bool("name-constraint", false, "limit DNS names to the domain and localhost")
			f.StringVar(&o.CommonName, "common-name", "", "`NAME` of the CA; default: a unique one")
			cluster := f.String("cluster-id", "", "`ID` of the cluster; gives the CA the URI spiffe://ID.DOMAIN")
			dnsNamesFlag(f, &o.PermittedDomains, "additional-name-constraint", "another `DOMAIN` for -name-constraint")
			return func(args []string) error {
				if len(args) > 0 {
					return fmt.Errorf("unexpected argument %q", args[0])
				}
				ttl, err := validity(*days)
				if err != nil {
					return err
				}
				if err := pki.CheckName(*domain); err != nil {
					return fmt.Errorf("-domain: %w", err)
				}
				if *nameConstraint {
					o.PermittedDomains = append(o.PermittedDomains, strings.Trim(*domain, "."), "localhost")
				} else if len(o.PermittedDomains) > 0 {
					o.PermittedDomains = nil
					fmt.Fprintln(c.Stderr, "Warning: -additional-name-constraint has no effect without -name-constraint")
				}
				if *cluster != "" {
					if err := pki.CheckName(*cluster); err != nil {
						return fmt.Errorf("-cluster-id: %w", err)
					}
					o.URIs = []*url.URL{{Scheme: "spiffe", Host: *cluster + "." + strings.Trim(*domain, ".")}}
				}
				ca, err := pki.NewCA(o, time.Now(), ttl)
				if err != nil {
					return err
				}
				return c.savePair(*domain+"-agent-ca", ca)
			}
		},
	}
}

const serverCertWarning = `==> WARNING: Server Certificates grants authority to become a
    server and access all state in the cluster including root keys
    and all ACL tokens. Do not distribute them to production hosts
    that are not server nodes. Store them as securely as CA keys.`

type certCreateCall struct {
	*call
	forServer, forClient, forCLI bool
	datacenter, domain, node     string
	caFile, keyFile              string
	days                         int
	additional                   pki.Identity
}

func certCreateCommand() command {
	return command{
		usage:    "-server|-client|-cli [options]",
		synopsis: "Creates a certificate",
		about:    "Writes DC-ROLE-DOMAIN-N.pem and its key to the current directory; N is the\nfirst unused number.",
		local:    true,
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			k := &certCreateCall{call: c}
			f.BoolVar(&k.forServer, "server", false, "create a certificate for a server")
			f.BoolVar(&k.forClient, "client", false, "create a certificate for a client agent")
			f.BoolVar(&k.forCLI, "cli", false, "create a certificate for a caller of the HTTPS API")
			f.StringVar(&k.datacenter, "dc", "dc1", "`NAME` of the datacenter")
			f.StringVar(&k.domain, "domain", "consul", "`DOMAIN` of the cluster")
			f.StringVar(&k.node, "node", "", "`NAME` of the server; adds the DNS name NAME.server.DC.DOMAIN")
			f.StringVar(&k.caFile, "ca", "", "`FILE` with the CA's certificate; default: DOMAIN-agent-ca.pem")
			f.StringVar(&k.keyFile, "key", "", "`FILE` with the CA's key; default: DOMAIN-agent-ca-key.pem")
			f.IntVar(&k.days, "days", 365, "`NUMBER` of days for which the certificate is valid, at most as long as the CA")
			dnsNamesFlag(f, &k.additional.DNSNames, "additional-dnsname", "another DNS `NAME`")
			f.Func("additional-ipaddress", "another IP `ADDRESS`; may be repeated", func(value string) error {
				if value = strings.TrimSpace(value); value == "" {
					return nil
				}
				ip := net.ParseIP(value)
				if ip == nil {
					return errors.New("not an IP address")
				}
				k.additional.IPAddresses = append(k.additional.IPAddresses, ip)
				return nil
			})
			return k.run
		},
	}
}

func (k *certCreateCall) run(args []string) error {
	if len(args) > 0 {
		return fmt.Errorf("unexpected argument %q", args[0])
	}
	role, id, err := k.identity()
	if err != nil {
		return err
	}
	ttl, err := validity(k.days)
	if err != nil {
		return err
	}
	caFile := strings.Replace(cmp.Or(k.caFile, "#DOMAIN#-agent-ca.pem"), "#DOMAIN#", k.domain, 1)
	keyFile := strings.Replace(cmp.Or(k.keyFile, "#DOMAIN#-agent-ca-key.pem"), "#DOMAIN#", k.domain, 1)
	signer, err := new(tlsconfig.Reader).KeyPair(caFile, keyFile)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w; give -ca and -key, or run '%s tls ca create' first", err, k.name())
	}
	if err != nil {
		return err
	}
	ca, err := pki.Encode(signer)
	if err != nil {
		return err
	}
	pair, err := pki.Issue(ca, id, time.Now(), ttl)
	if err != nil {
		return fmt.Errorf("%s: %w", caFile, err)
	}
	if role == pki.Server {
		fmt.Fprintln(k.Stdout, serverCertWarning)
	}
	fmt.Fprintf(k.Stdout, "==> Using %s and %s\n", caFile, keyFile)
	for n := 0; ; n++ {
		if err := k.savePair(fmt.Sprintf("%s-%s-%s-%d", k.datacenter, role, k.domain, n), pair); !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
}

func (k *certCreateCall) identity() (role pki.Role, id pki.Identity, err error) {
	switch {
	case !exactlyOne(k.forServer, k.forClient, k.forCLI):
		return role, id, errors.New("please provide either -server, -client, or -cli")
	case k.forServer:
		role = pki.Server
	case k.node != "":
		return role, id, errors.New("-node requires -server")
	case k.forClient:
		role = pki.Client
	default:
		role = pki.CLI
	}
	id = role.Identity(k.datacenter, k.domain)
	if k.node != "" {
		id.DNSNames = append(id.DNSNames, k.node+"."+role.Name(k.datacenter, k.domain))
	}
	id.DNSNames = append(id.DNSNames, k.additional.DNSNames...)
	id.IPAddresses = append(id.IPAddresses, k.additional.IPAddresses...)
	return role, id, nil
}

// savePair writes both STEM.pem and STEM-key.pem, or neither. It never overwrites a file.
func (c *call) savePair(stem string, pair pki.Pair) error {
	certFile, keyFile := stem+".pem", stem+"-key.pem"
	if err := createFile(certFile, pair.Cert, 0o644); err != nil {
		return err
	}
	if err := createFile(keyFile, pair.Key, 0o600); err != nil {
		return errors.Join(err, os.Remove(certFile))
	}
	_, err := fmt.Fprintf(c.Stdout, "==> Saved %s\n==> Saved %s\n", certFile, keyFile)
	return err
}

// createFile writes a file that must not exist yet.
func createFile(name, content string, perm fs.FileMode) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, perm)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s: %w", name, fs.ErrExist)
	}
	if err != nil {
		return err
	}
	_, err = f.WriteString(content)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(name))
	}
	return nil
}
