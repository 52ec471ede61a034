package mutants

import "tribune/sim/detrt/overlay"

func earlyGossipEncryption() Mutant {
	return Mutant{
		Name:     "early-gossip-encryption",
		Area:     "encryption",
		Bug:      "an agent encrypts gossip as soon as it has a key, despite encrypt_verify_outgoing = false",
		Scenario: "encryption-rollout.yaml",
		Patches: []overlay.Patch{{
			Name: "early-gossip-encryption",
			Why:  "agents that have no key yet cannot read its messages",
			File: "tribune/impl/gossip/encryption.go",
			Old:  "	c.GossipVerifyOutgoing = !e.SendPlaintext\n",
			New:  "	c.GossipVerifyOutgoing = true\n",
		}},
	}
}

func earlyTLSVerification() Mutant {
	return Mutant{
		Name:     "early-tls-verification",
		Area:     "encryption",
		Bug:      "a server requires certificates as soon as it has a CA, despite verify_incoming = false",
		Scenario: "encryption-rollout.yaml",
		Patches: []overlay.Patch{{
			Name: "early-tls-verification",
			Why:  "the leader may have no certificate yet",
			File: "tribune/impl/pki/tlsconfig/verify.go",
			Old:  "	if !b.rpc.VerifyIncoming {\n",
			New:  "	if b.rpc.pool == nil {\n",
		}},
	}
}

func unsyncedKeyring() Mutant {
	return Mutant{
		Name:     "unsynced-keyring",
		Area:     "encryption",
		Bug:      "the keyring file is rewritten in place without an fsync, as serf does",
		Scenario: "key-rotation.yaml",
		Patches: []overlay.Patch{{
			Name: "unsynced-keyring",
			Why:  "a power failure leaves old keys, or none",
			File: "tribune/impl/gossip/keyring/keyring.go",
			Old:  "	return system.SaveFile(file, data)\n",
			New:  "	_ = system.SaveFile\n	return os.WriteFile(file, data, 0o600)\n",
		}},
	}
}

func halfReload() Mutant {
	return Mutant{
		Name:     "half-reload",
		Area:     "encryption",
		Bug:      "a reload replaces the services before it reads the certificates",
		Scenario: "key-rotation.yaml",
		Patches: []overlay.Patch{{
			Name: "half-reload",
			Why:  "a reload that fails on a corrupt certificate still replaces the services",
			File: "tribune/impl/agent/reload.go",
			Old:  "	if err := Validate(c); err != nil {\n",
			New:  "	if err := errors.Join(a.local.Reload(definitions(c)), Validate(c)); err != nil {\n",
		}},
	}
}

func expiredCertificate() Mutant {
	return clampedValidity("expired-certificate", "has expired", "at.After(chain[0].NotAfter)")
}

func futureCertificate() Mutant {
	return clampedValidity("future-certificate", "is not yet valid", "at.Before(chain[0].NotBefore)")
}

func clampedValidity(name, state, condition string) Mutant {
	const line = "	_, err := chain[0].Verify(x509.VerifyOptions{\n"
	return Mutant{
		Name:     name,
		Area:     "encryption",
		Bug:      "the server port accepts a certificate that " + state,
		Scenario: "certificate-expiry.yaml",
		Patches: []overlay.Patch{{
			Name: name,
			Why:  "the server ignores one end of the validity period",
			File: "tribune/impl/pki/tlsconfig/verify.go",
			Old:  line,
			New:  "	if " + condition + " {\n		at = chain[0].NotBefore\n	}\n" + line,
		}},
	}
}

func raftFromAnyServer() Mutant {
	return Mutant{
		Name:     "raft-from-any-server",
		Area:     "encryption",
		Bug:      "the server port admits the servers of other datacenters to raft",
		Scenario: "key-rotation.yaml",
		Patches: []overlay.Patch{{
			Name: "raft-from-any-server",
			Why:  "the datacenter in a certificate's name is ignored",
			File: "tribune/impl/rpc/tls.go",
			Old:  "if a.raft && a.trust < tlsconfig.TrustRaft {",
			New:  "if a.raft && a.trust < tlsconfig.TrustServer {",
		}},
	}
}
