package request

import "tribune/impl/api"

// SessionApply creates or destroys a session.
func SessionApply() Method[api.SessionApplyRequest, api.SessionApplyResponse] {
	return Method[api.SessionApplyRequest, api.SessionApplyResponse]{
		Name: api.MethodSessionApply, Kind: Write,
	}
}

// SessionRead lists sessions.
func SessionRead() Method[api.SessionRequest, api.List[api.Session]] {
	return Method[api.SessionRequest, api.List[api.Session]]{
		Name: api.MethodSessionRead, Kind: BlockingRead,
	}
}

// SessionRenew restarts the TTL of a session and returns the session, or none if it has ended.
func SessionRenew() Method[api.SessionRequest, api.List[api.Session]] {
	return Method[api.SessionRequest, api.List[api.Session]]{
		Name: api.MethodSessionRenew, Kind: IdempotentWrite,
	}
}
