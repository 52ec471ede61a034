package acl

import (
	"fmt"
	"strings"

	"tribune/impl/base/fault"
)

// Error messages that Consul's clients match on.
const (
	TextNotFound = "ACL not found"
	TextDisabled = "ACL support disabled"
)

// Errors for a secret or accessor that is unknown, deleted or expired.
var (
	ErrNotFound        = fault.New(fault.Denied, TextNotFound)
	ErrNoSuchToken     = fmt.Errorf("token does not exist: %w", ErrNotFound)
	ErrNotBootstrapped = fmt.Errorf(
		"ACL system must be bootstrapped before making any requests that require authorization: %w", ErrNotFound)
)

// ErrRootSecret is the error for the secrets that name Consul's built-in authorizers.
var ErrRootSecret = fault.New(fault.Internal, "Cannot resolve root ACL")

// CheckSecret returns ErrRootSecret for "allow", "deny" and "manage", and nil for any other secret.
func CheckSecret(secret string) error {
	if secret == "allow" || secret == "deny" || secret == "manage" {
		return ErrRootSecret
	}
	return nil
}

// IsNotFound reports whether err has the kind of ErrNotFound and ends with its message. Unlike errors.Is
// it also recognizes an error from another agent, which keeps only its kind and its message.
func IsNotFound(err error) bool {
	return err != nil && fault.Of(err) == fault.Denied && strings.HasSuffix(err.Error(), TextNotFound)
}

func (a *Authorizer) denied(r Resource, need Level, name string) error {
	permission := fmt.Sprintf("'%v:%v'", r, need)
	if name != "" {
		permission += fmt.Sprintf(" on %q", name)
	}
	if a.Anonymous() {
		return fault.New(fault.Denied, "%s: anonymous token lacks permission %s. The anonymous token is used "+
			"implicitly when a request does not specify a token.", fault.TextPermissionDenied, permission)
	}
	return fault.New(fault.Denied, "%s: token with AccessorID '%s' lacks permission %s",
		fault.TextPermissionDenied, a.accessor, permission)
}
