package siteconfig

import (
	"cmp"
	"time"

	"tribune/impl/config"
	"tribune/scenarios/spec"
)

// Obstacle returns why applications cannot work with the section config of a scenario even without a fault, and what
// to change. It returns "" if it knows no such reason. Package format must have read the section.
func Obstacle(s spec.Scenario) string {
	if s.Config == nil {
		return ""
	}
	server, err := Load(Server, s.Config.Servers)
	if err != nil {
		return "" // package format reports it
	}
	ofServers := cmp.Or(missingFiles("servers", server), requestLimit(server))
	client, err := Load(Client, s.Config.Agents)
	if ofServers != "" || s.Topology.Agents == 0 || err != nil {
		return ofServers
	}
	return cmp.Or(missingFiles("client agents", client), gossipMismatch(server, client), tlsMismatch(server, client),
		aclMismatch(s, server, client))
}

// SessionTTLMin returns the shortest TTL of a session that the servers of a scenario accept.
func SessionTTLMin(s spec.Scenario) time.Duration {
	if s.Config != nil {
		if server, err := Load(Server, s.Config.Servers); err == nil { // package format reports an error
			return server.SessionTTLMin
		}
	}
	return config.Default().SessionTTLMin
}

// missingFiles finds TLS settings with which an agent does not start.
func missingFiles(who string, c *config.Config) string {
	verifies := verifiesServers(c) || c.Server && c.TLS.InternalRPC.VerifyIncoming
	switch {
	case verifies && !hasCA(c):
		return "the " + who + " verify TLS certificates but have no CA, so they do not start; give them ca_file"
	case verifies && c.Server && !hasCertificate(c):
		return "the servers verify TLS certificates but have none, so they do not start; give them cert_file and key_file"
	}
	return ""
}

func requestLimit(server *config.Config) string {
	limits := server.Requests
	switch {
	case limits.Mode != "enforcing":
	case limits.Write == 0:
		return "limits.request_limits.write_rate is 0, so the servers refuse all writes; -1 sets no limit"
	case limits.Read == 0:
		return "limits.request_limits.read_rate is 0, so the servers refuse all reads; -1 sets no limit"
	}
	return ""
}

// gossipMismatch finds agents that both have a gossip key, and yet do not understand each other.
func gossipMismatch(server, client *config.Config) string {
	refuses := func(receiver, sender config.Encrypt) bool {
		return receiver.Key != "" && receiver.VerifyIncoming && !sender.VerifyOutgoing
	}
	if refuses(server.Encrypt, client.Encrypt) || refuses(client.Encrypt, server.Encrypt) {
		return "with encrypt_verify_outgoing = false some agents send gossip in plaintext, which the others refuse; " +
			"set it to true, or encrypt_verify_incoming to false on the others"
	}
	return ""
}

func tlsMismatch(server, client *config.Config) string {
	enrolls := client.AutoEncrypt.TLS && server.AutoEncrypt.AllowTLS
	presentsCertificate := hasCA(client) && (hasCertificate(client) || enrolls) // without a CA it does not use TLS
	switch {
	case verifiesServers(client) && !hasCertificate(server):
		return "the client agents require TLS (verify_outgoing, verify_server_hostname or auto_encrypt.tls), but the " +
			"servers have no certificate; give the servers cert_file and key_file"
	case server.TLS.InternalRPC.VerifyIncoming && !presentsCertificate:
		return "the servers require a TLS certificate (verify_incoming), but the client agents present none; give them " +
			"ca_file, and either cert_file and key_file, or auto_encrypt.tls with auto_encrypt.allow_tls on the servers"
	}
	return ""
}

// aclMismatch finds client agents whose requests the servers deny: before 0.10.0, an agent without ACLs has no default
// token.
func aclMismatch(s spec.Scenario, server, client *config.Config) string {
	serversDeny := server.ACL.Enabled && server.ACL.DefaultPolicy == "deny"
	if serversDeny && !client.ACL.Enabled && s.Upgrades() {
		return "the servers enforce ACLs with the default policy deny, but the client agents lack acl.enabled, without " +
			"which an earlier release may send no token; set acl.enabled on all agents"
	}
	return ""
}

func verifiesServers(c *config.Config) bool {
	return c.TLS.InternalRPC.VerifyOutgoing || c.TLS.InternalRPC.VerifyServerHostname || c.AutoEncrypt.TLS
}

func hasCA(c *config.Config) bool {
	return c.TLS.InternalRPC.CAFile != "" || c.TLS.InternalRPC.CAPath != ""
}

func hasCertificate(c *config.Config) bool {
	return c.TLS.InternalRPC.CertFile != "" && c.TLS.InternalRPC.KeyFile != ""
}
