package delta

import (
	"maps"
	"reflect"
	"slices"

	"tribune/impl/api"
)

// Item is an item of a list of the catalog.
type Item interface {
	api.Node | api.CatalogService | api.HealthCheck | api.CheckServiceNode
}

// An itemID identifies an item within its list.
type itemID struct{ node, id string }

func idOf[T Item](item *T) itemID {
	switch item := any(item).(type) {
	case *api.Node:
		return itemID{item.Node, ""}
	case *api.CatalogService:
		return itemID{item.Node, item.ServiceID}
	case *api.HealthCheck:
		return itemID{item.Node, item.CheckID}
	case *api.CheckServiceNode:
		return itemID{item.Node.Node, item.Service.ID}
	}
	panic("unreachable")
}

// sameID and equal need not read a row of the store that has not changed, which saves most of their time.
func sameID[T Item](a, b *T) bool { return a == b || idOf(a) == idOf(b) }

// equal is like reflect.DeepEqual, which would take longer than to encode the items. It ignores CheckServiceNode.JSON.
func equal[T Item](a, b *T) bool {
	if a == b {
		return true
	}
	switch a := any(a).(type) {
	case *api.Node:
		return equalNodes(a, any(b).(*api.Node))
	case *api.CatalogService:
		return equalCatalogServices(a, any(b).(*api.CatalogService))
	case *api.HealthCheck:
		return equalChecks(a, any(b).(*api.HealthCheck))
	case *api.CheckServiceNode:
		return equalInstances(a, any(b).(*api.CheckServiceNode))
	}
	panic("unreachable")
}

func equalNodes(a, b *api.Node) bool {
	return a.RaftIndex == b.RaftIndex &&
		a.ID == b.ID && a.Node == b.Node && a.Address == b.Address && a.Datacenter == b.Datacenter &&
		equalMaps(a.TaggedAddresses, b.TaggedAddresses) && equalMaps(a.Meta, b.Meta)
}

func equalCatalogServices(a, b *api.CatalogService) bool {
	return a.RaftIndex == b.RaftIndex &&
		a.ID == b.ID && a.Node == b.Node && a.Address == b.Address && a.Datacenter == b.Datacenter &&
		equalMaps(a.TaggedAddresses, b.TaggedAddresses) && equalMaps(a.NodeMeta, b.NodeMeta) &&
		a.ServiceKind == b.ServiceKind && a.ServiceID == b.ServiceID && a.ServiceName == b.ServiceName &&
		a.ServiceAddress == b.ServiceAddress && a.ServicePort == b.ServicePort && a.ServiceSocketPath == b.ServiceSocketPath &&
		a.ServiceWeights == b.ServiceWeights && a.ServiceEnableTagOverride == b.ServiceEnableTagOverride &&
		equalSlices(a.ServiceTags, b.ServiceTags) && equalSlices(a.ServicePorts, b.ServicePorts) &&
		equalMaps(a.ServiceTaggedAddresses, b.ServiceTaggedAddresses) && equalMaps(a.ServiceMeta, b.ServiceMeta) &&
		equalTargets(a.ServiceProxy, b.ServiceProxy) && equalTargets(a.ServiceConnect, b.ServiceConnect) &&
		equalTargets(a.ServiceLocality, b.ServiceLocality)
}

func equalChecks(a, b *api.HealthCheck) bool {
	return a.RaftIndex == b.RaftIndex &&
		a.Node == b.Node && a.CheckID == b.CheckID && a.Name == b.Name && a.Notes == b.Notes &&
		a.Status == b.Status && a.Output == b.Output && a.CriticalTime == b.CriticalTime &&
		a.ServiceID == b.ServiceID && a.ServiceName == b.ServiceName && equalSlices(a.ServiceTags, b.ServiceTags) &&
		a.Type == b.Type && a.Interval == b.Interval && a.Timeout == b.Timeout && a.ExposedPort == b.ExposedPort &&
		equalDefinitions(&a.Definition, &b.Definition)
}

func equalDefinitions(a, b *api.HealthCheckDefinition) bool {
	return a.HTTP == b.HTTP && a.Method == b.Method && a.Body == b.Body && a.DisableRedirects == b.DisableRedirects &&
		(a.Header == nil) == (b.Header == nil) && maps.EqualFunc(a.Header, b.Header, equalSlices) &&
		a.TLSServerName == b.TLSServerName && a.TLSSkipVerify == b.TLSSkipVerify &&
		a.TCP == b.TCP && a.TCPUseTLS == b.TCPUseTLS && a.UDP == b.UDP &&
		a.H2PING == b.H2PING && a.H2PingUseTLS == b.H2PingUseTLS && a.GRPC == b.GRPC && a.GRPCUseTLS == b.GRPCUseTLS &&
		a.OSService == b.OSService && a.SessionName == b.SessionName &&
		a.Interval == b.Interval && a.Timeout == b.Timeout && a.DeregisterCriticalServiceAfter == b.DeregisterCriticalServiceAfter
}

func equalInstances(a, b *api.CheckServiceNode) bool {
	if len(a.Checks) != len(b.Checks) || (a.Checks == nil) != (b.Checks == nil) {
		return false
	}
	for i := range a.Checks { // by index, since a check is expensive to copy
		if !equalChecks(&a.Checks[i], &b.Checks[i]) {
			return false
		}
	}
	return equalTargets(a.Node, b.Node) && equalTargets(a.Service, b.Service)
}

// equalSlices and equalMaps tell nil from empty, as JSON does.
func equalSlices[E comparable](a, b []E) bool { return (a == nil) == (b == nil) && slices.Equal(a, b) }

func equalMaps[V comparable](a, b map[string]V) bool {
	return (a == nil) == (b == nil) && maps.Equal(a, b)
}

// equalTargets is fast in the usual case, in which both point to the same row of the store.
func equalTargets[T any](a, b *T) bool { return a == b || reflect.DeepEqual(a, b) }
