package apimodel

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"tribune/scenarios/model/mismatch"
)

// Go's client reads null, [], 0 and a missing field alike, but scripts and the clients of other languages do not. This file has
// the forms that the examples of Consul's API documentation show. It leaves out those that depend on what a client has sent,
// such as null or {} for metadata.

// omitted is the form of a field that is left out while it is empty.
const omitted = "missing"

// An objectForms has the forms of the empty fields in one kind of object.
type objectForms struct {
	under string            // a prefix of the paths in whose responses the forms apply
	marks [2]string         // fields that each such object has, and no other has both
	forms map[string]string // by field: its JSON, or omitted
}

var emptyFields = []objectForms{
	{"/v1/", [2]string{"Key", "ModifyIndex"}, map[string]string{"Flags": "0", "LockIndex": "0", "Session": omitted}},
	{"/v1/kv/", [2]string{"Key", "ModifyIndex"}, map[string]string{"Value": "null"}},
	{"/v1/session/", [2]string{"ID", "Behavior"}, map[string]string{"Name": `""`, "LockDelay": "0", "TTL": `""`}},
	{"/v1/", [2]string{"Node", "Datacenter"}, map[string]string{"ID": `""`, "Address": `""`}},
	{"/v1/", [2]string{"Service", "Weights"}, map[string]string{
		"Address": `""`, "EnableTagOverride": "false", "TaggedAddresses": omitted, "SocketPath": omitted,
	}},
	{"/v1/catalog/", [2]string{"Service", "Weights"}, map[string]string{"Tags": "[]"}},
	{"/v1/health/", [2]string{"Service", "Weights"}, map[string]string{"Tags": "[]"}},
	{"/v1/catalog/", [2]string{"ServiceName", "ServiceWeights"}, map[string]string{
		"ServiceAddress": `""`, "ServicePort": "0", "ServiceTags": "[]", "ServiceMeta": "{}", "ServiceEnableTagOverride": "false",
	}},
	{"/v1/", [2]string{"CheckID", "ModifyIndex"}, map[string]string{
		"Name": `""`, "Notes": `""`, "Output": `""`, "ServiceID": `""`, "ServiceName": `""`,
	}},
	{"/v1/health/", [2]string{"CheckID", "ModifyIndex"}, map[string]string{"ServiceTags": "[]"}},
	{"/v1/health/", [2]string{"Node", "Service"}, map[string]string{"Checks": "[]"}},
	{"/v1/query", [2]string{"Service", "Template"}, map[string]string{"Name": `""`, "Session": `""`, "Token": `""`}},
	{"/v1/query", [2]string{"Service", "Datacenter"}, map[string]string{"Nodes": "[]", "Failovers": "0"}},
	{"/v1/acl/token", [2]string{"AccessorID", "CreateTime"}, map[string]string{
		"Description": `""`, "Local": "false", "Policies": omitted, "Roles": omitted, "ServiceIdentities": omitted,
		"NodeIdentities": omitted, "ExpirationTime": omitted,
	}},
}

// emptyBodies has the forms of empty results, by a prefix of the path. The first match counts.
var emptyBodies = []struct{ under, form string }{
	{"/v1/catalog/node/", "null"}, {"/v1/catalog/services", "{}"}, {"/v1/catalog/nodes", "[]"}, {"/v1/catalog/service/", "[]"},
	{"/v1/health/", "[]"}, {"/v1/session/", "[]"}, {"/v1/coordinate/nodes", "[]"}, {"/v1/query", "[]"},
	{"/v1/acl/policies", "[]"}, {"/v1/acl/roles", "[]"}, {"/v1/acl/tokens", "[]"},
}

// checkEmptyForms returns an error if an empty value in the body of a successful response has the wrong form.
func (m message) checkEmptyForms(body any) error {
	if m.query.Has("raw") {
		return nil
	}
	for _, b := range emptyBodies {
		if form := emptyForm(body); strings.HasPrefix(m.path, b.under) && (form == "null" || form == "[]" || form == "{}") {
			return checkForm("the body", form, b.form)
		}
	}
	if tags, _ := body.(map[string]any); m.path == "/v1/catalog/services" {
		for _, name := range slices.Sorted(maps.Keys(tags)) {
			if err := checkForm("the list of tags of "+name, emptyForm(tags[name]), "[]"); err != nil {
				return err
			}
		}
	}
	return m.checkFields(body)
}

// checkFields checks the objects in a JSON value.
func (m message) checkFields(v any) (err error) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			err = cmp.Or(err, m.checkFields(item))
		}
	case map[string]any:
		for _, kind := range emptyFields {
			if v[kind.marks[0]] != nil && v[kind.marks[1]] != nil && strings.HasPrefix(m.path, kind.under) {
				err = cmp.Or(err, kind.check(v))
			}
		}
		for _, inner := range v {
			err = cmp.Or(err, m.checkFields(inner))
		}
	}
	return err
}

func (k objectForms) check(object map[string]any) error {
	for name, want := range k.forms {
		got := omitted
		if value, exists := object[name]; exists {
			got = emptyForm(value)
		}
		if got != "" && got != want {
			return checkForm("the field "+name+" beside "+k.marks[0], got, want)
		}
	}
	return nil
}

// checkForm returns an error if a value is empty, but not in the wanted form.
func checkForm(subject, got, want string) error {
	if got == "" || got == want {
		return nil
	}
	return mismatch.Got("%s is %s", subject, got).Want("%s", want)
}

// emptyForm returns the JSON of a zero or empty value, and "" for any other.
func emptyForm(v any) string {
	list, isList := v.([]any)
	object, isObject := v.(map[string]any)
	switch {
	case isList && len(list) == 0, isObject && len(object) == 0:
	case isList, isObject:
		return ""
	case v != nil && v != "" && v != false && v != json.Number("0"):
		return ""
	}
	return string(marshal(v))
}
