package httpapi

import (
	"net/http"

	"tribune/impl/fault"
)

// laterEndpoints returns the endpoints of later releases. All requests are refused, with an
// alternative.
func laterEndpoints() []endpoint {
	return []endpoint{
		{"/v1/operator/keyring", []string{"GET", "POST", "PUT", "DELETE"},
			later("Keyring is empty (encryption not enabled): gossip encryption comes in a later release")},
	}
}

func later(text string) handler {
	return func(http.ResponseWriter, *http.Request) (any, error) {
		return nil, fault.New(fault.Internal, "%s", text)
	}
}
