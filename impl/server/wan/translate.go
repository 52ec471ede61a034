package wan

import (
	"cmp"
	"context"

	"tribune/impl/api"
	"tribune/impl/request"
)

// Translator is a backend that gives nodes and services of other datacenters their WAN addresses
// (Consul configuration: translate_wan_addrs).
type Translator struct {
	Backend    request.Backend
	Datacenter string // the local datacenter
}

// Do implements request.Backend. It changes responses in place: those of another datacenter come
// from the wire, and share nothing with a state store.
func (t Translator) Do(ctx context.Context, c *request.Call) error {
	if err := t.Backend.Do(ctx, c); err != nil {
		return err
	}
	from := c.Datacenter
	if resp, ok := c.Response.(*api.QueryExecuteResponse); ok {
		from = resp.Datacenter // the query may have failed over
	}
	if from == "" || from == t.Datacenter {
		return nil
	}
	switch resp := c.Response.(type) {
	case *api.List[api.Node]:
		for i := range resp.Items {
			translateNode(&resp.Items[i])
		}
	case *api.List[api.CatalogService]:
		for i := range resp.Items {
			s := &resp.Items[i]
			s.Address = nodeAddress(s.Address, s.TaggedAddresses)
			s.ServiceAddress, s.ServicePort = serviceAddress(s.ServiceAddress, s.ServicePort, s.ServiceTaggedAddresses)
		}
	case *api.NodeServicesResponse:
		translateNode(resp.Node)
		for i := range resp.Services {
			translateService(&resp.Services[i])
		}
	case *api.List[api.CheckServiceNode]:
		translateInstances(resp.Items)
	case *api.QueryExecuteResponse:
		translateInstances(resp.Nodes)
	}
	return nil
}

func translateInstances(instances []api.CheckServiceNode) {
	for _, n := range instances {
		translateNode(n.Node)
		translateService(n.Service)
	}
}

func translateNode(n *api.Node) {
	if n != nil {
		n.Address = nodeAddress(n.Address, n.TaggedAddresses)
	}
}

func translateService(s *api.NodeService) {
	s.Address, s.Port = serviceAddress(s.Address, s.Port, s.TaggedAddresses)
}

func nodeAddress(lan string, tagged map[string]string) string {
	return firstNonLAN(lan, tagged["wan"], tagged["wan_ipv4"])
}

func serviceAddress(lan string, port int, tagged map[string]api.ServiceAddress) (string, int) {
	wan, v4 := tagged["wan"], tagged["wan_ipv4"]
	return firstNonLAN(lan, wan.Address, v4.Address), cmp.Or(wan.Port, v4.Port, port)
}

// firstNonLAN returns the first nonempty candidate that differs from lan, or else lan. A tagged
// address may default to the LAN address, and such a default must not hide one that was set explicitly.
func firstNonLAN(lan string, candidates ...string) string {
	for _, a := range candidates {
		if a != "" && a != lan {
			return a
		}
	}
	return lan
}
