package spec

// The values of Agent.Encryption.
const (
	// EncryptionRotating encrypts gossip and the server port from the start. An operator keeps
	// replacing keys and certificates.
	EncryptionRotating = "rotating"
	// EncryptionRollout starts in plaintext, and becomes EncryptionRotating in three rolling restarts.
	EncryptionRollout = "rollout"
	// EncryptionExpiring is EncryptionRotating with some certificates that are valid only briefly.
	EncryptionExpiring = "expiring"
)

// Encryptions lists the non-empty values of Agent.Encryption that a scenario may have. If Datacenters is set, that is
// only EncryptionRotating: the others cause outages without a fault, which the cross-datacenter checks do not expect.
func (s Scenario) Encryptions() []string {
	if len(s.Datacenters) > 0 {
		return []string{EncryptionRotating}
	}
	return []string{EncryptionRotating, EncryptionRollout, EncryptionExpiring}
}
