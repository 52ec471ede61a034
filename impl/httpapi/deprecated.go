package httpapi

import (
	"net/http"

	"tribune/impl/internal/acl"
)

// Deprecated: Use [RegistrationPermissions].
type RegistrationRights = RegistrationPermissions

// Deprecated: Use [ACL.PermissionsOf].
func (c *ACL) RightsOf(r *http.Request) (*acl.Authorizer, error) { return c.PermissionsOf(r) }
