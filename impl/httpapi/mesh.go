package httpapi

import (
	"encoding/json"
	"maps"
	"strings"

	"tribune/impl/api"
	"tribune/impl/base/fault"
)

// meshBody is the part of a registration about the service mesh and the location of the service.
// The agent stores it, except for the keys in ignoredKeys.
type meshBody struct {
	Kind       string
	SocketPath string
	Ports      []api.ServicePort
	Proxy      *api.ServiceProxy
	Connect    *api.ServiceConnect
	Locality   *api.Locality
}

// extractMesh removes the fields of meshBody from a registration, and decodes and validates them.
func extractMesh(tree map[string]any) (meshBody, error) {
	fields := map[string]any{}
	maps.DeleteFunc(tree, func(key string, value any) bool {
		switch name := strings.ToLower(strings.ReplaceAll(key, "_", "")); name {
		case "kind", "socketpath", "ports", "proxy", "connect", "locality":
			fields[name] = value
			return true
		}
		return false
	})
	var body meshBody
	b, err := json.Marshal(fields)
	if err == nil {
		err = decodeStrictly(b, &body)
	}
	if err != nil {
		return body, fault.New(fault.Invalid, "Request decode failed: %w", err)
	}
	return body, body.validate()
}

// validate rejects a Connect proxy without a destination service name.
func (b meshBody) validate() error {
	if b.Kind == api.KindConnectProxy && (b.Proxy == nil || b.Proxy.DestinationServiceName == "") {
		return fault.New(fault.Invalid, "Proxy.DestinationServiceName must be non-empty for Connect proxy services")
	}
	return nil
}

// applyTo copies the fields to a definition.
func (b meshBody) applyTo(d *api.ServiceDefinition) {
	d.Kind, d.SocketPath, d.Ports, d.Proxy, d.Connect, d.Locality = b.Kind, b.SocketPath, b.Ports, b.Proxy,
		b.Connect, b.Locality
}
