package definition

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"tribune/impl/api"
)

// apiKeys converts the service mesh settings of a file to the spelling of the HTTP API, through which
// proxies read them: destination_name becomes DestinationName. The keys below "config" are defined by
// the proxy and stay unchanged.
func apiKeys(v any) any {
	switch v := v.(type) {
	case []map[string]any:
		list := make([]any, len(v))
		for i, o := range v {
			list[i] = apiKeys(o)
		}
		return list
	case []any:
		list := make([]any, len(v))
		for i, e := range v {
			list[i] = apiKeys(e)
		}
		return list
	case map[string]any:
		tree := map[string]any{}
		for key, inner := range v {
			var camel strings.Builder
			for word := range strings.SplitSeq(key, "_") {
				camel.WriteString(strings.ToUpper(word[:min(1, len(word))]) + word[min(1, len(word)):])
			}
			tree[camel.String()] = apiValue(key, inner)
		}
		return tree
	}
	return v
}

// apiValue applies apiKeys to the value of a key other than "config". HCL decodes a block as a list of one
// object, so such a list becomes that object unless the API has a list there.
func apiValue(key string, v any) any {
	key = normalize(key)
	if blocks, err := objects(v); err == nil && len(blocks) == 1 {
		v = blocks[0]
		if slices.Contains([]string{"upstreams", "paths", "envoyextensions", "ports"}, key) {
			v = blocks
		}
	}
	if key == "config" {
		return v
	}
	return apiKeys(v)
}

// verbatim is a decode hook that encodes a value as JSON if its target field is an api.Verbatim.
func verbatim(_, to reflect.Type, value any) (any, error) {
	if to != reflect.TypeFor[api.Verbatim]() {
		return value, nil
	}
	b, err := json.Marshal(value)
	return api.Verbatim(b), err
}
