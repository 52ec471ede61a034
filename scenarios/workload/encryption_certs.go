package workload

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strconv"
	"time"

	"tribune/impl/agent"
	"tribune/impl/api"
	"tribune/impl/host"
	"tribune/impl/pki"
	"tribune/scenarios/cluster/secrets"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

const (
	reloadOdds         = 12 // each second, an agent is reloaded with probability 1/reloadOdds
	shortValidity      = 8 * time.Second
	probeInterval      = 2 * time.Second
	probeTimeout       = 2 * time.Second
	failedReloadMarker = "from-a-failed-reload" // a service name and metadata key that must never take effect
)

// rotateCertificates reloads an agent with new certificates and with bad files. After the faults it leaves good files,
// since others reload the agent too. If some certificates are short-lived, it also installs a long-lived one then.
func (e *encryption) rotateCertificates(name string) {
	rng := e.World.Stream("certificates of " + name)
	expiring := e.Plan.Scenario.Agent.Encryption == spec.EncryptionExpiring
	for ; e.inFaultPhase(); time.Sleep(time.Second) {
		if rng.IntN(reloadOdds) > 0 {
			continue
		}
		e.inAgent(name, func(a *agent.Agent) {
			switch {
			case rng.IntN(2) == 0:
				e.reloadBadFile(name, a, rng)
			case expiring && rng.IntN(2) == 0: // peers with skewed clocks may never see this certificate as valid
				e.install(name, a, e.Cluster.Secrets.IssueBetween(name, time.Now().Add(-time.Second), time.Now().Add(shortValidity)))
			default:
				e.install(name, a, e.Cluster.Secrets.Issue(name))
			}
		})
	}
	if !expiring {
		e.repairFiles(name)
		return
	}
	// A server that has founded a second cluster counts as down, and so gets no reload until it has joined again. For
	// that it needs a valid certificate, which it reads when the operator restarts it.
	e.Cluster.Secrets.Agents[name].Cert = e.Cluster.Secrets.Issue(name)
	for renewed := false; !renewed && !e.Cluster.Closed(); time.Sleep(base.RetryDelay) {
		e.inAgent(name, func(a *agent.Agent) { renewed = e.install(name, a, e.Cluster.Secrets.Issue(name)) })
	}
}

// repairFiles rewrites an agent's TLS files as soon as it runs and its disk works.
func (e *encryption) repairFiles(name string) {
	store := e.Cluster.Secrets
	for ; ; time.Sleep(base.RetryDelay) {
		repaired := false
		e.inAgent(name, func(*agent.Agent) { repaired = store.Write(store.Agents[name].Cert) == nil })
		if repaired || e.Cluster.Closed() {
			return
		}
	}
}

// inAgent calls f in the process of an agent, or does nothing if the agent is down.
func (e *encryption) inAgent(name string, f func(*agent.Agent)) {
	if a := e.Cluster.Agent(name); a != nil {
		e.World.Node(name).Do(func() { f(a) })
	}
}

// install reloads an agent with a certificate, and reports whether that succeeded. Disk and clock faults can make
// it fail.
func (e *encryption) install(name string, a *agent.Agent, pair pki.Pair) bool {
	e.Cluster.Secrets.Agents[name].Cert = pair
	err := e.Cluster.Secrets.Write(pair)
	if err == nil {
		err = a.Reload()
	}
	e.World.Recordf(trace.Op, name, "", "reload with a new certificate: %v", err)
	if got := presentedCertificate(); err == nil && got != "" && got != pair.Cert {
		e.badReload(name, "kept its old certificate after a reload")
	}
	return err == nil
}

// reloadBadFile reloads an agent with new services, metadata and a new certificate, but with one damaged TLS file.
// It checks that the reload fails and changes nothing.
func (e *encryption) reloadBadFile(name string, a *agent.Agent, rng *rand.Rand) {
	pair := e.Cluster.Secrets.Issue(name)
	damages := []struct{ file, content string }{
		{secrets.CertFile, pair.Cert[:rng.IntN(len(pair.Cert)/2)]},
		{secrets.KeyFile, e.Cluster.Secrets.Agents[name].Cert.Key},
		{secrets.CAFile, ""},
	}
	damage := damages[rng.IntN(len(damages))]
	if e.Cluster.Secrets.Write(pair) != nil || os.WriteFile(damage.file, []byte(damage.content), 0o600) != nil {
		return
	}
	c := e.Cluster.Secrets.Agents[name].Config
	original, before := *c, presentedCertificate()
	c.Services = []api.ServiceDefinition{{Name: failedReloadMarker}}
	c.NodeMeta = map[string]string{failedReloadMarker: "true"}
	err := a.Reload()
	*c = original
	e.World.Recordf(trace.Op, name, "", "reload with a damaged %s: %v", damage.file, err)
	registered := slices.ContainsFunc(a.Local().Services(),
		func(s api.AgentService) bool { return s.ID == failedReloadMarker })
	switch after := presentedCertificate(); {
	case err == nil:
		e.badReload(name, "accepted a damaged "+damage.file)
	case registered || a.Local().Node().Meta[failedReloadMarker] != "":
		e.badReload(name, "changed its services or metadata in a reload that failed")
	case before != "" && after != "" && after != before:
		e.badReload(name, "changed its certificate in a reload that failed")
	}
}

func (e *encryption) badReload(name, what string) {
	invariant.AtomicReload.Violate(e.World, "%s %s", name, what)
}

// presentedCertificate returns the PEM certificate on the HTTPS port of the caller's node, or "" if it
// cannot connect.
func presentedCertificate() string {
	conn, err := tls.DialWithDialer(&net.Dialer{Timeout: probeTimeout}, "tcp",
		fmt.Sprint("127.0.0.1:", secrets.HTTPSPort), &tls.Config{InsecureSkipVerify: true})
	if err != nil {
		return ""
	}
	defer conn.Close()
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE",
		Bytes: conn.ConnectionState().PeerCertificates[0].Raw}))
}

// tlsPort is a protocol on a port of a server that requires client certificates.
type tlsPort struct {
	name    string
	number  int
	request string // gets a response if the server accepts the certificate
}

var (
	rpcPort   = tlsPort{"RPC", 8300, "\x08"}
	raftPort  = tlsPort{"raft", 8300, "T"}
	httpsPort = tlsPort{"HTTPS", secrets.HTTPSPort, "GET / HTTP/1.0\r\n\r\n"}
)

func (p tlsPort) address(server string) string {
	return net.JoinHostPort(server, strconv.Itoa(p.number))
}

// wrongPeer is a certificate that the servers of dc1 must refuse on a port.
type wrongPeer struct {
	port     tlsPort
	identity pki.Identity
	trusted  bool // it is from the agents' CA
}

func wrongPeers() []wrongPeer {
	server := pki.Server.Identity("dc1", "consul")
	return []wrongPeer{
		{rpcPort, server, false},
		{raftPort, server, false},
		{httpsPort, server, false},
		{raftPort, pki.Client.Identity("dc1", "consul"), true},
		{raftPort, pki.CLI.Identity("dc1", "consul"), true},
		{raftPort, pki.Server.Identity("dc2", "consul"), true},
		{raftPort, pki.Server.Identity("dc1", "example"), true},
	}
}

// probeIdentity connects to a server as one of wrongPeers.
func (e *encryption) probeIdentity(ctx context.Context, n host.Network, server string, rng *rand.Rand) {
	peers := wrongPeers()
	p := peers[rng.IntN(len(peers))]
	err := sendOverTLS(ctx, n, p.port.address(server), e.Cluster.Secrets.IssueFor(p.identity, p.trusted), p.port.request)
	e.World.Recordf(trace.Op, e.prober.Name(), server, "%v: %v", p, err)
	e.checkRefused(server, p, err)
}

func (p wrongPeer) String() string {
	ca := "the agents' CA"
	if !p.trusted {
		ca = "another CA"
	}
	return fmt.Sprintf("%s with a certificate for %s from %s", p.port.name, p.identity.DNSNames[0], ca)
}

func (e *encryption) checkRefused(server string, p wrongPeer, err error) {
	if err == nil {
		invariant.PeerIdentity.Violate(e.World, "%s accepted %v", server, p)
	}
}

// validityProbe records an attempt to connect to a server with a client certificate.
// All times are by the server's clock.
type validityProbe struct {
	address             string
	notBefore, notAfter time.Time
	start, end          time.Time
	accepted            bool
}

// probeValidity connects to servers with certificates whose validity begins or ends near the
// server's current time, and with certificates of the wrong identity.
func (e *encryption) probeValidity(ctx context.Context, h host.Host, _ *slog.Logger) error {
	rng, servers := e.World.Stream("validity probes"), e.Plan.ServerNames()
	for ; e.inFaultPhase(); base.Sleep(ctx, probeInterval) {
		name, port := servers[rng.IntN(len(servers))], []tlsPort{rpcPort, httpsPort}[rng.IntN(2)]
		e.probeIdentity(ctx, h.Network(), name, rng)
		p := validityProbe{address: port.address(name)}
		start := e.World.Now()
		e.inAgent(name, func(*agent.Agent) { p.start = time.Now() })
		if p.start.IsZero() {
			continue
		}
		p.notBefore = p.start.Add(time.Duration(rng.IntN(60)-40) * time.Second).Truncate(time.Second)
		p.notAfter = p.notBefore.Add(20 * time.Second)
		err := sendOverTLS(ctx, h.Network(), p.address, e.Cluster.Secrets.IssueBetween(name, p.notBefore, p.notAfter), port.request)
		p.accepted = err == nil
		e.inAgent(name, func(*agent.Agent) { p.end = time.Now() })
		e.World.Recordf(trace.Op, e.prober.Name(), name, "port %d with a certificate valid from %v to %v: %v", port.number,
			p.notBefore.Sub(p.start).Round(time.Second), p.notAfter.Sub(p.start).Round(time.Second), err)
		if !p.end.IsZero() && !e.Cluster.Affected(nemesis.SetsClock, start, name) {
			e.checkValidity(p)
		}
	}
	return nil
}

func (e *encryption) checkValidity(p validityProbe) {
	if p.accepted && (p.end.Before(p.notBefore) || p.start.After(p.notAfter)) {
		invariant.CertificateValidity.Violate(e.World,
			"at %s by its clock, %s accepted a certificate valid from %s to %s",
			p.start.Format(time.TimeOnly), p.address, p.notBefore.Format(time.TimeOnly), p.notAfter.Format(time.TimeOnly))
	}
}

// sendOverTLS sends a request over TLS with a certificate, and waits for the first byte of a response.
func sendOverTLS(ctx context.Context, n host.Network, address string, pair pki.Pair, request string) error {
	cert, err := tls.X509KeyPair([]byte(pair.Cert), []byte(pair.Key))
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	raw, err := n.Dial(ctx, "tcp", address)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { _ = raw.Close() })
	conn := tls.Client(raw, &tls.Config{Certificates: []tls.Certificate{cert}, InsecureSkipVerify: true})
	if _, err := io.WriteString(conn, request); err != nil {
		return err
	}
	_, err = conn.Read(make([]byte, 1))
	return err
}
