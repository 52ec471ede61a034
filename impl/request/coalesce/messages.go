package coalesce

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync/atomic"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"tribune/impl/api"
	"tribune/impl/base/pack"
	"tribune/impl/request"
)

// response points to the response of a read.
type response interface{ AsQueryMeta() *api.QueryMeta }

// shareable reports whether c is a blocking query on keys, the catalog or health that may share its result. Results
// from other datacenters are not shared, since wan.Translator changes them in place.
func (g *Group) shareable(c *request.Call) bool {
	switch c.Response.(type) {
	case *api.KVResponse, *api.KVKeysResponse, *api.ServicesResponse, *api.NodeServicesResponse,
		*api.List[api.Node], *api.List[api.CatalogService], *api.List[api.HealthCheck], *api.List[api.CheckServiceNode]:
		return c.Blocks() && !c.Query.RequireConsistent && c.IsLocal(g.datacenter)
	}
	return false
}

// copyResponse sets dst to src, with a top-level slice or map of its own. It handles the types of shareable.
func copyResponse(dst, src response) {
	reflect.ValueOf(dst).Elem().Set(reflect.ValueOf(src).Elem())
	switch r := dst.(type) {
	case *api.KVResponse:
		r.Entries = slices.Clone(r.Entries)
	case *api.KVKeysResponse:
		r.Keys = slices.Clone(r.Keys)
	case *api.ServicesResponse:
		r.Services = maps.Clone(r.Services)
	case *api.NodeServicesResponse:
		r.Services = slices.Clone(r.Services)
	case *api.List[api.Node]:
		r.Items = slices.Clone(r.Items)
	case *api.List[api.CatalogService]:
		r.Items = slices.Clone(r.Items)
	case *api.List[api.HealthCheck]:
		r.Items = slices.Clone(r.Items)
	case *api.List[api.CheckServiceNode]:
		r.Items = slices.Clone(r.Items)
	}
}

// share returns a copy of r for other queries. Instances get a cache, so that their JSON is encoded once for all.
func share(r response) response {
	if list, ok := r.(*api.List[api.CheckServiceNode]); ok {
		for i := range list.Items {
			if list.Items[i].JSON == nil {
				list.Items[i].JSON = new(atomic.Pointer[[]byte])
			}
		}
	}
	shared := reflect.New(reflect.TypeOf(r).Elem()).Interface().(response)
	copyResponse(shared, r)
	return shared
}

func newKeyCodec() *pack.Codec {
	h := &codec.MsgpackHandle{}
	h.Canonical, h.StructToArray = true, true
	return pack.New(h)
}

// key encodes all that a server would receive of c, except for a client's address that does not affect the result.
func (g *Group) key(c *request.Call) (string, error) {
	req := c.Request
	if r, ok := req.(*api.CatalogRequest); ok && r.Source.Node != api.NearIP {
		anywhere := *r
		anywhere.Source.IP = ""
		req = &anywhere
	}
	encoded, err := g.codec.Encode(req)
	if err != nil {
		return "", fmt.Errorf("encode a request %s: %w", c.Name, err)
	}
	return c.Name + " " + string(encoded), nil
}
