package invariant

import "tribune/linearizability/property"

func logins() []property.Invariant {
	return []property.Invariant{
		LoginMatchesModel, ValidLoginWorks, WithdrawnKeyFails, TokenEndsWithLogout, TokenEndsWithMethod, LoginStaysLocal,
	}
}

// The invariants of logins.
var (
	LoginMatchesModel = property.Invariant{
		Name: "login matches model",
		Requirement: "the outcome of a login, and what its token may do, follow from the JWT, the leader's clock, the " +
			"auth method and its binding rules",
		Source: "docs/agent/acl.md",
	}
	ValidLoginWorks = property.Invariant{
		Name: "valid login works",
		Requirement: "a valid JWT is not refused if the leader has its key or can fetch it; its token works at once; and " +
			"logins succeed again after the faults",
	}
	WithdrawnKeyFails = property.Invariant{
		Name:        "withdrawn key fails",
		Requirement: "a withdrawn key is refused once its key server has been reachable for 70 s",
	}
	TokenEndsWithLogout = property.Invariant{
		Name:        "token ends with logout",
		Requirement: "after a logout, writes and consistent reads do not find the token",
	}
	TokenEndsWithMethod = property.Invariant{
		Name:        "token ends with method",
		Requirement: "a deleted auth method has no rules and no tokens, not even from logins that raced with the deletion",
	}
	LoginStaysLocal = property.Invariant{
		Name:        "login stays local",
		Requirement: "a local login raises the index of no ACL list but the tokens, and causes no replication",
	}
)
