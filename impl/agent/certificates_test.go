package agent_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"tribune/impl/agent"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/pki"
	"tribune/impl/pki/tlsconfig"
	"tribune/impl/pki/tlstest"
	"tribune/impl/request"
	"tribune/impl/rpc"
)

func TestReloadIsRepeatedOnceTheCertificateIsValid(t *testing.T) {
	for _, tt := range []struct {
		name, settings string
		editedSince    bool
	}{{"by hand", "", false}, {"automatic", "auto_reload_config = true", false}, {"edited since", "", true}} {
		t.Run(tt.name, func(t *testing.T) {
			inWorld(t, func(w world) {
				m, ca := w.machine(1), tlstest.NewCA(w.T)
				first := ca.Issue(serverName)
				m.installCerts(ca, first)
				m.writeEtcFile("/etc/a.hcl", strictTLS+tt.settings)
				a := m.startFrom("/etc/a.hcl")
				defer w.close(a)
				next := ca.IssueAt(pki.Server.Identity("dc1", "consul"), time.Now().Add(pki.Backdate+time.Minute), tlstest.Year)
				m.installCerts(ca, next)
				if tt.settings == "" && a.Reload() == nil {
					w.Error("Reload() with a certificate that is not valid yet succeeded, want an error")
				}
				time.Sleep(50 * time.Second)
				m.wantCertificate(ca, first)
				if tt.editedSince {
					m.writeEtcFile("/etc/a.hcl", strictTLS+`log_level = "debug"`)
					next = first
				}
				time.Sleep(15 * time.Second)
				m.wantCertificate(ca, next)
			})
		})
	}
}

func TestHalfWrittenBundleStartsButDoesNotReplaceAWholeOne(t *testing.T) {
	inWorld(t, func(w world) {
		m, ca := w.machine(1), tlstest.NewCA(w.T)
		m.installCerts(ca, ca.Issue(serverName))
		half := []byte(ca.Cert + ca.Cert[:100])
		m.putFile("/ca.pem", half)
		m.writeEtcFile("/etc/a.hcl", strictTLS+`data_dir = "/data" server = true`)
		m.wantCommand("validate /etc/a.hcl", 0, "Warning: skipped: /ca.pem:", "truncated")
		a := m.startFrom("/etc/a.hcl")
		defer w.close(a)
		m.putFile("/ca.pem", []byte(ca.Cert))
		w.must(a.Reload())
		m.putFile("/ca.pem", half)
		if err := a.Reload(); err == nil || !strings.Contains(err.Error(), "truncated") {
			w.Errorf("Reload() with a truncated ca_file = %v, want that error", err)
		}
	})
}

// checksOfHTTPS returns checks of each kind that can pass against the HTTPS port of a host.
func checksOfHTTPS(host string) string {
	return fmt.Sprintf(`enable_agent_tls_for_checks = true
		checks = [
			{ name = "http", http = "https://%[1]s:8501/v1/agent/version", tls_server_name = "localhost", interval = "1s" },
			{ name = "tcp", tcp = "%[1]s:8501", tcp_use_tls = true, tls_server_name = "localhost", interval = "1s" },
			{ name = "h2ping", h2ping = "%[1]s:8501", tls_server_name = "localhost", interval = "1s" },
		]
		`, host)
}

func (w world) wantChecks(a *agent.Agent, status string) {
	w.Helper()
	time.Sleep(10 * time.Second)
	checks := a.Local().Checks()
	if len(checks) != 3 {
		w.Errorf("Checks() = %+v, want 3", checks)
	}
	for _, c := range checks {
		if c.Status != status {
			w.Errorf("check %s is %s (%s), want %s", c.Name, c.Status, c.Output, status)
		}
	}
}

func TestChecksFollowReloadedCAs(t *testing.T) {
	inWorld(t, func(w world) {
		m, target, ca, other := w.machine(1), w.machine(2), tlstest.NewCA(w.T), tlstest.NewCA(w.T)
		target.installCerts(other, other.Issue(serverName))
		target.writeEtcFile("/etc/a.hcl", strictTLS+`client_addr = "0.0.0.0" tls { https { verify_incoming = false } }`)
		defer w.close(target.startFrom("/etc/a.hcl"))
		m.installCerts(ca, ca.Issue(serverName))
		m.writeEtcFile("/etc/a.hcl", strictTLS+checksOfHTTPS("10.0.0.2"))
		a := m.startFrom("/etc/a.hcl")
		defer w.close(a)
		w.wantChecks(a, api.HealthCritical)
		m.putFile("/ca.pem", []byte(ca.Cert+other.Cert))
		w.must(a.Reload())
		w.wantChecks(a, api.HealthPassing)
		m.putFile("/ca.pem", []byte(ca.Cert))
		w.must(a.Reload())
		w.wantChecks(a, api.HealthCritical)
	})
}

const (
	allowAutoEncrypt = `auto_encrypt { allow_tls = true }`
	useAutoEncrypt   = caOnly + `auto_encrypt { tls = true } client_addr = "0.0.0.0" acl { tokens { agent = "` + root + `" } }`
)

func TestAutoEncryptInChecksAndMetrics(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		ca := tlstest.NewCA(w.T)
		w.machine(1).installCerts(ca, ca.Issue(serverName))
		s := w.server(1, strictTLS, allowAutoEncrypt, checksOfHTTPS("10.0.0.2"))
		w.machine(2).installCerts(ca, pki.Pair{})
		c := w.client(2, useAutoEncrypt, checksOfHTTPS("127.0.0.1"))
		w.wantChecks(c.agent, api.HealthPassing)
		w.wantChecks(s.agent, api.HealthPassing)
		for a, want := range map[*aclAgent]time.Duration{&s: tlstest.Year, &c: api.CALeafTTL} {
			body := a.expect(root, "GET /v1/agent/metrics?format=prometheus", 200, "\nconsul_agent_tls_cert_expiry ").body
			_, value, _ := strings.Cut(body, "\nconsul_agent_tls_cert_expiry ")
			value, _, _ = strings.Cut(value, "\n")
			seconds, err := strconv.ParseFloat(value, 64)
			if got := (time.Duration(seconds) * time.Second).Round(time.Hour); err != nil || got != want {
				w.Errorf("consul_agent_tls_cert_expiry = %v, %v; want %v", got, err, want)
			}
		}
	})
}

// roots returns the response of /v1/connect/ca/roots, and its active root.
func (s aclAgent) roots() (all api.CARoots, active api.CARoot) {
	s.Helper()
	s.must(json.Unmarshal([]byte(s.expect(root, "GET /v1/connect/ca/roots", 200, "").body), &all))
	for _, r := range all.Roots {
		if r.Active {
			active = r
		}
	}
	return all, active
}

// leaf returns the certificate of the service web, and its intermediates.
func (s aclAgent) leaf() pki.Chain {
	s.Helper()
	var leaf api.CALeaf
	s.must(json.Unmarshal([]byte(s.expect(root, "GET /v1/agent/connect/ca/leaf/web", 200, "").body), &leaf))
	chain, err := pki.ParseChain(leaf.CertPEM)
	s.must(err)
	return chain
}

func (s aclAgent) presentedChain() pki.Chain {
	s.Helper()
	state, err := s.https(&tls.Config{InsecureSkipVerify: true})
	s.must(err)
	return state.PeerCertificates
}

func (w world) wantVerified(what string, chain pki.Chain, root api.CARoot, want bool) {
	w.Helper()
	o := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: tlsconfig.NewPool(chain[1:])}
	o.Roots.AppendCertsFromPEM([]byte(root.RootCert))
	if _, err := chain[0].Verify(o); (err == nil) != want {
		w.Errorf("Verify(%s) = %v, want success: %t", what, err, want)
	}
}

// protectedDatacenters starts dc1 on machine 1 and its secondary dc2 on machine 2, both with auto_encrypt.
func (w *aclWorld) protectedDatacenters(ca tlstest.CA, settings ...string) (primary, secondary aclAgent) {
	w.machine(1).installCerts(ca, ca.Issue(serverName))
	primary = w.server(1, append(settings, strictTLS, allowAutoEncrypt)...)
	w.machine(2).installCerts(ca, ca.Issue("server.dc2.consul"))
	return primary, w.server(2, append(settings, strictTLS, allowAutoEncrypt,
		`datacenter = "dc2" primary_datacenter = "dc1" retry_join_wan = ["10.0.0.1"]`)...)
}

func TestSecondaryUsesThePrimarysRoot(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		primary, secondary := w.protectedDatacenters(tlstest.NewCA(w.T), `acl { enabled = false }`)
		leaf := secondary.leaf() // before the primary has a root
		want, active := primary.roots()
		w.wantVerified("the secondary's leaf with the primary's root", leaf, active, true)
		got, active := secondary.roots()
		if len(got.Roots) != 1 || got.ActiveRootID != want.ActiveRootID || got.TrustDomain != want.TrustDomain ||
			len(active.IntermediateCerts) != 1 {
			w.Errorf("the secondary's roots = %+v, want those of the primary, %+v, with one intermediate", got, want)
		}
		w.wantVerified("the primary's leaf with the secondary's root", primary.leaf(), active, true)
	})
}

// TestExistingRootIsCrossSigned starts with a secondary that has a root of its own, as earlier releases left it.
func TestExistingRootIsCrossSigned(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		ca := tlstest.NewCA(w.T)
		primary, secondary := w.protectedDatacenters(ca)
		secondary.admin(`PUT /v1/agent/token/replication {"Token":%q}`, primary.grant("reader", `acl = "read"`).SecretID)
		w.machine(3).installCerts(ca, pki.Pair{})
		client := w.server(3, useAutoEncrypt,
			`datacenter = "dc2" primary_datacenter = "dc1" server = false bootstrap_expect = 0 retry_join = ["10.0.0.2"]`)
		time.Sleep(30 * time.Second)
		_, shared := primary.roots()
		before, own := secondary.roots()
		w.wantVerified("a leaf with the primary's root, without permission to cross-sign", client.leaf(), shared, false)

		secondary.admin(`PUT /v1/agent/token/replication {"Token":%q}`,
			primary.grant("operator", `acl = "read" operator = "write"`).SecretID)
		time.Sleep(time.Minute)
		after, _ := secondary.roots()
		if len(after.Roots) != 2 || after.Roots[0].ID != own.ID || after.ActiveRootID != shared.ID ||
			after.TrustDomain != before.TrustDomain {
			w.Errorf("the secondary's roots = %+v, want its own, then the primary's as the active one, and the trust domain %s",
				after, before.TrustDomain)
		}
		for what, chain := range map[string]pki.Chain{"a new leaf": client.leaf(), "the agent's chain": client.presentedChain()} {
			w.wantVerified(what+" with the primary's root", chain, shared, true)
			w.wantVerified(what+" with the secondary's former root", chain, own, true)
		}
		client.expect(root, "PUT /v1/kv/a 1", 200, "true")
	})
}

func TestOnlyServersGetACrossSignature(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		ca := tlstest.NewCA(w.T)
		w.machine(1).installCerts(ca, ca.Issue(serverName))
		s := w.server(1, strictTLS)
		replication := s.grant("replication", `acl = "write"`).SecretID
		for _, tt := range []struct {
			name, token string
			denied      bool
		}{{"server.dc2.consul", replication, false}, {"server.dc2.consul", anonymous, true}, {"client.dc1.consul", root, true}} {
			b, err := tlsconfig.Load(tlsconfig.Settings{RPC: w.machine(2).installCerts(ca, ca.Issue(tt.name)), Domain: "consul"})
			w.must(err)
			c := rpc.NewTLSClient(tlsconfig.NewStore(b), "dc1")
			r := request.CrossSignRequest{Cert: ca.Cert, QueryOptions: api.QueryOptions{Token: tt.token}}
			_, err = rpc.Call[string](w.Context(), c, "10.0.0.1:8300", request.CACrossSign().Name, r)
			if (fault.Of(err) == fault.Denied) != tt.denied || !tt.denied && err != nil {
				w.Errorf("CACrossSign as %s with token %q: error = %v, want denied = %t and no other error",
					tt.name, tt.token, err, tt.denied)
			}
			c.Close()
		}
	})
}

func TestSnapshotFileNamesAndRaftFiles(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		defer w.close(a)
		m.waitReady(a)
		m.wantCommand("snapshot save -append-filename status,dc,,zone,dc /a.snap", 0, `"zone" is not one of`)
		m.wantCommand("snapshot inspect /a-dc1-leader.snap", 0, "KVS")

		w.must(a.Server().Raft().Snapshot())
		const dir = "/var/tribune/raft/snapshots/"
		files, err := os.ReadDir(dir)
		if err != nil || len(files) != 1 {
			w.Fatalf("ReadDir(%s) = %v, %v; want one file", dir, files, err)
		}
		file := dir + files[0].Name()
		m.wantCommand("snapshot inspect -verify -kvdetails "+file, 0, "KVS", "ready", "keys: 1")
		m.wantCommand("snapshot decode "+file, 0, `"Key":"ready"`)
		m.wantCommand("snapshot compare "+file, 0, "0 missing, 0 different")
		content, err := os.ReadFile(file)
		w.must(err)
		m.putFile("/short.snap", content[:len(content)-1])
		m.wantCommand("snapshot inspect /short.snap", 1, "/short.snap is corrupt")
	})
}

func TestCertificateIsRenewedWithCurrentToken(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		ca := tlstest.NewCA(w.T)
		w.machine(1).installCerts(ca, ca.Issue(serverName))
		s := w.server(1, strictTLS, allowAutoEncrypt)
		const rules = `node "m2" { policy = "write" }`
		old, current := s.grant("old", rules), s.grant("current", rules)
		w.machine(2).installCerts(ca, pki.Pair{})
		c := w.client(2, useAutoEncrypt, `acl { tokens { agent = "`+old.SecretID+`" } }`)
		first := c.presentedChain()[0].NotAfter
		c.admin(`PUT /v1/agent/token/agent {"Token":%q}`, current.SecretID)
		s.admin("DELETE /v1/acl/token/%s", old.AccessorID)
		time.Sleep(time.Minute)
		// The server refuses the expired certificate at the next handshake, which saves simulating days of gossip.
		s.labMachine.Jump(api.CALeafTTL)
		c.labMachine.Jump(api.CALeafTTL)
		w.lab.Net().ResetConns(s.labMachine.Name())
		time.Sleep(time.Minute)
		if got := c.presentedChain()[0].NotAfter; !got.After(first) {
			w.Errorf("the agent still presents the certificate that expired at %v, want a new one", got)
		}
	})
}
