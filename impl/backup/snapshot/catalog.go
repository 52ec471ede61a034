package snapshot

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"

	"tribune/impl/api"
	"tribune/impl/api/names"
	"tribune/impl/fsm/catalog"
)

// registration is the value of a Register record: a node alone, or with one service or one check.
type registration struct {
	ID              string
	Node            string
	Address         string
	Datacenter      string
	TaggedAddresses map[string]string
	NodeMeta        map[string]string
	Service         *service
	Check           *api.HealthCheck
	api.RaftIndex
}

// service is a service in a Register record. Tribune keeps parts of a proxy's settings as the JSON
// that was registered, where Consul has maps, so it writes both forms.
type service struct {
	api.NodeService
	Proxy        map[string]any
	TribuneProxy *api.ServiceProxy `snapshot:",omitempty"`
}

func (w *writer) catalog(d catalog.Dump) {
	nodes := make(map[string]*api.Node, len(d.Nodes))
	register := func(node string, s *service, c *api.HealthCheck) {
		n := nodes[names.Fold(node)]
		w.record(typeRegister, &registration{
			ID: n.ID, Node: n.Node, Address: n.Address, Datacenter: n.Datacenter, TaggedAddresses: n.TaggedAddresses,
			NodeMeta: n.Meta, Service: s, Check: c, RaftIndex: n.RaftIndex,
		})
	}
	for i, n := range d.Nodes {
		nodes[names.Fold(n.Node)] = &d.Nodes[i]
		register(n.Node, nil, nil)
	}
	for _, s := range d.Services {
		proxy, err := proxyToConsul(s.Proxy)
		if err != nil {
			w.err = fmt.Errorf("proxy %q on node %q: %w", s.ID, s.Node, err)
		}
		register(s.Node, &service{NodeService: s.NodeService, Proxy: proxy, TribuneProxy: s.Proxy}, nil)
	}
	for i := range d.Checks {
		register(d.Checks[i].Node, nil, &d.Checks[i])
	}
}

func (r *reader) addRegistration(reg registration) error {
	d := &r.State.Catalog
	if reg.Node == "" {
		return errors.New("the node has no name")
	}
	if name := names.Fold(reg.Node); !r.nodes[name] {
		r.nodes[name] = true
		if reg.CreateIndex == 0 { // early releases of Consul do not store the indexes of nodes
			reg.RaftIndex = api.RaftIndex{CreateIndex: r.lastIndex, ModifyIndex: r.lastIndex}
		}
		d.Nodes = append(d.Nodes, api.Node{
			ID: reg.ID, Node: reg.Node, Address: reg.Address, Datacenter: reg.Datacenter,
			TaggedAddresses: reg.TaggedAddresses, Meta: reg.NodeMeta, RaftIndex: reg.RaftIndex,
		})
	}
	if reg.Service != nil {
		s, err := r.convertService(*reg.Service)
		if err != nil {
			return fmt.Errorf("service %q on node %q: %w", s.ID, reg.Node, err)
		}
		d.Services = append(d.Services, catalog.ServiceOf{Node: reg.Node, NodeService: s})
	}
	if c := reg.Check; c != nil {
		if !names.Equal(c.Node, reg.Node) {
			return fmt.Errorf("check %q of node %q names the node %q", c.CheckID, reg.Node, c.Node)
		}
		if r.FromConsul && c.Status == api.HealthCritical && c.Definition.DeregisterCriticalServiceAfter > 0 {
			c.CriticalTime.Since = c.ModifyIndex
		}
		d.Checks = append(d.Checks, *c)
	}
	return nil
}

func (r *reader) convertService(stored service) (api.NodeService, error) {
	s := stored.NodeService
	if !r.FromConsul {
		s.Proxy = stored.TribuneProxy
		return s, nil
	}
	// Consul stores empty settings, which Tribune leaves unset.
	if s.Connect != nil && !s.Connect.Native {
		s.Connect = nil
	}
	s.Weights = cmp.Or(s.Weights, api.Weights{Passing: 1, Warning: 1})
	if isEmpty(stored.Proxy) {
		return s, nil
	}
	maps.DeleteFunc(stored.Proxy, func(key string, v any) bool { return key != "Config" && isEmpty(v) })
	b, err := json.Marshal(stored.Proxy)
	if err == nil {
		err = json.Unmarshal(b, &s.Proxy)
	}
	return s, err
}

func proxyToConsul(p *api.ServiceProxy) (map[string]any, error) {
	if p == nil {
		return nil, nil
	}
	b, err := json.Marshal(p)
	if err != nil {
		return nil, err
	}
	var tree map[string]any
	d := json.NewDecoder(bytes.NewReader(b))
	d.UseNumber()
	if err := d.Decode(&tree); err != nil {
		return nil, err
	}
	// Consul does not accept a floating-point number for a port.
	mapLeaves("", tree, func(_ string, leaf any) any {
		n, ok := leaf.(json.Number)
		if !ok {
			return leaf
		}
		if i, err := n.Int64(); err == nil {
			return i
		}
		f, _ := n.Float64() // infinite if it is out of range
		return f
	})
	return tree, nil
}
