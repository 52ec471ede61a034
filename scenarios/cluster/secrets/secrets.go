// Package secrets gives the agents of a run their gossip key and certificates, as a configuration
// management system would: it writes an agent's files when the agent starts.
package secrets

import (
	"errors"
	"os"
	"time"

	"tribune/impl/config"
	"tribune/impl/pki"
	"tribune/scenarios/spec"
)

// Stage is a step of turning on encryption in a running cluster (docs/agent/security.md). Agents of adjacent stages
// interoperate.
type Stage int

// The stages, in order.
const (
	Plaintext Stage = iota
	Installed       // the key and certificates are present, but encryption is not required
	Outgoing        // outgoing traffic is encrypted and verified; plaintext is still accepted
	Enforced        // incoming traffic is verified too
)

// The settings that Provision applies.
const (
	GossipKey = "c2ltdWxhdGVkIGdvc3NpcCBrZXkgMDEyMzQ1Njc4OTA=" // the configuration keeps it after a key rotation
	HTTPSPort = 8501
	CAFile    = "/ca.pem"
	CertFile  = "/cert.pem"
	KeyFile   = "/key.pem"
)

// margin is how long before and after the current time a long-lived certificate is valid, to allow for clock errors.
const margin = 10 * 365 * 24 * time.Hour

// Agent is the desired state of an agent.
type Agent struct {
	Stage  Stage
	Cert   pki.Pair
	Config *config.Config // of the agent's latest process, which rereads it on a reload; nil until Provision sets it

	identity    pki.Identity
	autoEncrypt bool
}

// Store holds the secrets of a run.
type Store struct {
	Agents map[string]*Agent
	Names  []string // the keys of Agents, servers first

	ca, otherCA pki.Pair
	filesOnly   bool // the settings are the operator's
}

// New returns the secrets of a run, or nil if it has no encryption. Every second client agent gets
// its RPC certificate from the servers by auto_encrypt, unless the section config decides that.
func New(p *spec.Plan) *Store {
	stage := Enforced
	site := p.Scenario.Config
	switch p.Scenario.Agent.Encryption {
	case "":
		if site == nil || !site.TLS {
			return nil
		}
	case spec.EncryptionRollout:
		stage = Plaintext
	}
	newCA := func() pki.Pair { // both have one name, so that only their keys tell them apart
		return must(pki.NewCA(pki.CAOptions{CommonName: "simulated CA"}, time.Now().Add(-margin), 2*margin))
	}
	s := &Store{Agents: map[string]*Agent{}, ca: newCA(), otherCA: newCA(), filesOnly: site != nil}
	add := func(role pki.Role, names []string) {
		for i, name := range names {
			autoEncrypt := i%2 == 0
			if site != nil {
				autoEncrypt = site.AutoEncrypt
			}
			s.Names = append(s.Names, name)
			s.Agents[name] = &Agent{
				Stage:       stage,
				identity:    role.Identity(spec.DatacenterName(spec.DatacenterOf(name)), "consul"),
				autoEncrypt: role == pki.Client && autoEncrypt,
			}
			s.Agents[name].Cert = s.Issue(name)
		}
	}
	add(pki.Server, p.ServerNames())
	add(pki.Server, p.RemoteServers())
	add(pki.Client, p.AgentNames())
	return s
}

// AutoEncrypted returns the number of agents that use auto_encrypt at their current stage; 0 if s is nil.
func (s *Store) AutoEncrypted() (n int) {
	if s == nil {
		return 0
	}
	for _, name := range s.Names {
		if a := s.Agents[name]; a.autoEncrypt && a.Stage >= Outgoing {
			n++
		}
	}
	return n
}

func must(pair pki.Pair, err error) pki.Pair {
	if err != nil {
		panic(err) // the inputs come from this package, so an error is a bug
	}
	return pair
}

// Issue returns a certificate for an agent that is valid from ten years ago until about ten years from now.
func (s *Store) Issue(name string) pki.Pair {
	return s.IssueBetween(name, time.Now().Add(-margin), time.Now().Add(margin))
}

// IssueBetween returns a certificate for an agent with a period of validity.
func (s *Store) IssueBetween(name string, notBefore, notAfter time.Time) pki.Pair {
	issuedAt := notBefore.Add(pki.Backdate)
	return must(pki.Issue(s.ca, s.Agents[name].identity, issuedAt, notAfter.Sub(issuedAt)))
}

// IssueFor returns a long-lived certificate for any identity, from the agents' CA or from one that they do not trust.
func (s *Store) IssueFor(id pki.Identity, trusted bool) pki.Pair {
	ca := s.ca
	if !trusted {
		ca = s.otherCA
	}
	return must(pki.Issue(ca, id, time.Now().Add(-margin/2), margin))
}

// Write replaces the TLS files of the calling process's node.
func (s *Store) Write(pair pki.Pair) error {
	return errors.Join(
		os.WriteFile(CAFile, []byte(s.ca.Cert), 0o600),
		os.WriteFile(CertFile, []byte(pair.Cert), 0o600),
		os.WriteFile(KeyFile, []byte(pair.Key), 0o600),
	)
}

// Provision completes the configuration of the calling process, and writes its files. It does nothing if s is nil or
// the agent is in the Plaintext stage.
func (s *Store) Provision(c *config.Config) error {
	if s == nil || s.Agents[c.NodeName].Stage == Plaintext {
		return nil
	}
	a := s.Agents[c.NodeName]
	if s.filesOnly {
		return s.Write(a.Cert)
	}
	outgoing, incoming := a.Stage >= Outgoing, a.Stage >= Enforced
	c.Encrypt = config.Encrypt{Key: GossipKey, VerifyOutgoing: outgoing, VerifyIncoming: incoming}
	c.TLS.InternalRPC = config.TLSEndpoint{
		CAFile: CAFile, CertFile: CertFile, KeyFile: KeyFile, VerifyServerHostname: outgoing, VerifyIncoming: incoming,
	}
	c.TLS.HTTPS = c.TLS.InternalRPC
	c.Ports.HTTPS = HTTPSPort
	c.AutoEncrypt = config.AutoEncrypt{AllowTLS: c.Server, TLS: a.autoEncrypt && outgoing}
	if a.autoEncrypt {
		c.TLS.InternalRPC.CertFile, c.TLS.InternalRPC.KeyFile = "", ""
	}
	a.Config = c
	return s.Write(a.Cert)
}
