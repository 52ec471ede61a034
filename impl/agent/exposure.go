package agent

import (
	"cmp"
	"net"
	"slices"
	"strings"
)

// warnIfUnprotected logs a warning if the agent listens for gossip, RPC or the HTTP API on an address
// other than loopback, and a security feature that would protect that listener is disabled.
func (a *Agent) warnIfUnprotected() {
	c, rpc := a.config, a.config.TLS.InternalRPC
	clusterExposed := slices.ContainsFunc([]string{c.BindAddr, c.SerfLAN, c.WAN.Bind}, func(address string) bool {
		return !net.ParseIP(cmp.Or(address, c.BindAddr)).IsLoopback()
	})
	plainHTTP := slices.ContainsFunc(a.web.plain, isExposed)
	apiExposed := plainHTTP || slices.ContainsFunc(a.web.secure, isExposed)
	encrypted := a.backend.Stats()["serf_lan"]["encrypted"] == "true" // the key may come from a keyring file

	var missing []string
	if (clusterExposed || apiExposed) && (!c.ACL.Enabled || c.ACL.DefaultPolicy != "deny") {
		missing = append(missing, "ACLs that deny by default")
	}
	if clusterExposed && (!encrypted || !c.Encrypt.VerifyIncoming || !c.Encrypt.VerifyOutgoing) {
		missing = append(missing, "gossip encryption")
	}
	if clusterExposed && (!rpc.VerifyServerHostname || c.Server && !rpc.VerifyIncoming) {
		missing = append(missing, "verified TLS between agents")
	}
	if plainHTTP {
		missing = append(missing, "HTTPS in place of HTTP")
	}
	if len(missing) > 0 {
		a.log.Warn("this agent is reachable from the network and not fully protected; see docs/agent/security.md or tribune init",
			"missing", strings.Join(missing, ", "))
	}
}

// warnOfDisabledACLs logs the warning of a client agent that lacks acl.enabled, although its servers enforce ACLs.
func (a *Agent) warnOfDisabledACLs() {
	a.log.Warn("the servers enforce ACLs, but this agent does not: set acl.enabled. Until then, anyone who reaches its " +
		"HTTP API can use /v1/agent, list events, and fire events before the agent has joined")
}

func isExposed(l net.Listener) bool {
	address, ok := l.Addr().(*net.TCPAddr)
	return ok && !address.IP.IsLoopback()
}
