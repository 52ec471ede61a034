package apimodel

import (
	"strings"
	"testing"

	"tribune/scenarios/model/jsondiff"
)

func TestCheckEmptyForms(t *testing.T) {
	const key = `[{"Key": "a", "ModifyIndex": 1, "LockIndex": 0, `
	for _, c := range []struct{ path, body, want string }{
		{"/v1/health/service/a", `[]`, ""},
		{"/v1/health/service/a", `null`, "the body is null, want []"},
		{"/v1/catalog/node/a", `null`, ""},
		{"/v1/catalog/node/a", `{}`, "the body is {}, want null"},
		{"/v1/catalog/services", `{"a": [], "b": ["c"]}`, ""},
		{"/v1/catalog/services", `{"a": null}`, "tags of a is null, want []"},
		{"/v1/kv/a", key + `"Flags": 0, "Value": null}]`, ""},
		{"/v1/kv/a", key + `"Flags": 1, "Value": "YQ==", "Session": "s"}]`, ""},
		{"/v1/kv/a", key + `"Value": null}]`, "Flags beside Key is missing, want 0"},
		{"/v1/kv/a", key + `"Flags": 0, "Value": ""}]`, `Value beside Key is "", want null`},
		{"/v1/kv/a", key + `"Flags": 0, "Value": null, "Session": ""}]`, `Session beside Key is "", want missing`},
		{"/v1/health/service/a", `[{"Node": {}, "Service": {}, "Checks": null}]`, "Checks beside Node is null, want []"},
	} {
		body, _ := jsondiff.Parse([]byte(c.body))
		err := get(c.path, nil).checkEmptyForms(body)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("checkEmptyForms(%s) for %s = %v, want an error with %q (none if empty)", c.body, c.path, err, c.want)
		}
	}
}
