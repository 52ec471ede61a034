package aclstate

import (
	"encoding/hex"
	"time"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/store"
)

// Active reports whether the state has the built-in management policy, which shows that ACLs are in use.
func Active(tx *store.Txn) bool { return policies.get(tx, api.ACLManagementPolicyID) != nil }

// MissingBuiltins returns the command that creates the built-in objects that the state lacks.
func MissingBuiltins(tx *store.Txn, now time.Time) Batch {
	var b Batch
	for _, p := range acl.BuiltinPolicies() {
		if policies.get(tx, p.ID) == nil {
			b.Policies = append(b.Policies, p)
		}
	}
	if tokens.get(tx, api.ACLAnonymousID) == nil {
		b.Tokens = []api.ACLToken{{
			AccessorID: api.ACLAnonymousID, SecretID: api.ACLAnonymousSecret,
			Description: "Anonymous Token", CreateTime: now.UTC(),
		}}
	}
	return b
}

// Bootstrap is the command that creates a management token, or another initial token, without authorization.
type Bootstrap struct {
	Token      api.ACLToken
	ResetIndex uint64 // from the operator's reset file; 0 without one
	Configured bool   // the secret is from the configuration, such as acl.tokens.initial_management
}

// ResetIndex returns the index of the last bootstrap, or 0. Creating an initial token counts as a
// bootstrap, and so does replicating tokens (see ApplyBatch).
func ResetIndex(tx *store.Txn) (uint64, error) { return tx.Index(bootstrapIndex) }

// PrepareBootstrap returns the command for a client's request. If secret is empty, it generates one.
func PrepareBootstrap(tx *store.Txn, secret string, resetIndex uint64, now time.Time) (Bootstrap, error) {
	if err := checkReset(tx, resetIndex); err != nil {
		return Bootstrap{}, err
	}
	t := managementToken("Bootstrap Token (Global Management)", secret, now)
	err := prepareToken(&t, api.ACLCreate, 0, t.CreateTime)
	return Bootstrap{Token: t, ResetIndex: resetIndex}, err
}

// PrepareInitialToken returns the command for a configured initial token, with management permissions. Its secret need
// not be a UUID.
func PrepareInitialToken(secret string, now time.Time) (Bootstrap, error) {
	t := managementToken("Initial Management Token", secret, now)
	err := prepareID(&t.AccessorID, "Token: AccessorID")
	return Bootstrap{Token: t, Configured: true}, err
}

// InitialTokenCreated reports whether the state records the creation of an initial token with this secret. Deleting
// the token does not delete the record.
func InitialTokenCreated(tx *store.Txn, secret string) bool {
	return initialTokens.get(tx, hexDigest(secret)) != nil
}

func hexDigest(secret string) string { return hex.EncodeToString(digest(secret)) }

func managementToken(description, secret string, now time.Time) api.ACLToken {
	return api.ACLToken{
		SecretID: secret, Description: description, CreateTime: now.UTC(),
		ACLGrants: api.ACLGrants{Policies: []api.ACLLink{{ID: api.ACLManagementPolicyID}}},
	}
}

func checkReset(tx *store.Txn, given uint64) error {
	switch want, err := ResetIndex(tx); {
	case err != nil || want == 0 || given == want:
		return err
	case given == 0:
		return fault.New(fault.Denied, "%s: ACL bootstrap no longer allowed (reset index: %d)",
			fault.TextPermissionDenied, want)
	default:
		return invalid("Invalid bootstrap reset index (specified %d, reset index: %d)", given, want)
	}
}

// ApplyBootstrap applies the command at an index.
func ApplyBootstrap(tx *store.Txn, index uint64, b Bootstrap) (api.ACLApplyResponse, error) {
	if b.Configured {
		return api.ACLApplyResponse{}, createInitialToken(tx, index, b.Token)
	}
	if err := checkReset(tx, b.ResetIndex); err != nil {
		return api.ACLApplyResponse{}, err
	}
	resp, err := Apply(tx, index, api.ACLApplyRequest{Op: api.ACLCreate, ACLToken: &b.Token})
	if err != nil {
		return resp, err
	}
	return resp, tx.SetIndex(bootstrapIndex, index)
}

// createInitialToken creates an initial token once, and disables the bootstrap endpoint.
func createInitialToken(tx *store.Txn, index uint64, t api.ACLToken) error {
	if InitialTokenCreated(tx, t.SecretID) {
		return nil
	}
	if BySecret(tx, nil, t.SecretID) == nil { // a state restored from a snapshot may have it already
		if _, err := Apply(tx, index, api.ACLApplyRequest{Op: api.ACLCreate, ACLToken: &t}); err != nil {
			return err
		}
	}
	if err := initialTokens.insert(tx, index, &initialTokenRow{hexDigest(t.SecretID)}); err != nil {
		return err
	}
	return tx.SetIndex(bootstrapIndex, index)
}
