// Package definition reads definitions of services and checks from a decoded tree of JSON or HCL,
// with keys as in configuration files (enable_tag_override) or as in the HTTP API
// (EnableTagOverride). Both spellings are accepted in both places, except inside the service mesh
// objects of a request body, which package httpapi decodes.
package definition

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
)

// Source is the origin of a tree.
type Source int

// The sources. In a file, durations need a unit, and a block may be a list of objects, as HCL decodes it.
const (
	Body Source = iota // body of a request to the HTTP API
	File               // configuration file
)

// Service reads the definition of a service.
func Service(tree map[string]any, from Source) (api.ServiceDefinition, error) {
	var d api.ServiceDefinition
	errs := errorList{from: from}
	rest := map[string]any{}
	for _, key := range slices.Sorted(maps.Keys(tree)) {
		value := tree[key]
		name := normalize(key)
		switch name {
		case "check", "checks":
			checks, err := checksIn(value, from)
			errs.add(key, err)
			if name == "check" && from == Body { // clients may send an empty check to mean no check
				checks = slices.DeleteFunc(checks, func(c api.CheckDefinition) bool { return reflect.ValueOf(c).IsZero() })
			}
			// A check's default ID depends on its position, so follow Consul's order: "check" comes
			// before "checks" in a body, and after them in a file.
			if (name == "check") == (from == Body) {
				d.Checks = append(checks, d.Checks...)
			} else {
				d.Checks = append(d.Checks, checks...)
			}
		case "namespace", "partition": // Consul Enterprise only; ignored
		case "kind", "connect", "proxy", "locality", "socketpath", "ports":
			if from == File { // for a body, package httpapi decodes these keys itself
				rest[name] = apiValue(name, value)
			}
		case "ai":
			if from == File { // unknown in a file; ignored in a body, since Consul's API client may send it
				rest[name] = value
			}
		case "weights":
			if from == File {
				d.Weights = &api.Weights{Passing: 1, Warning: 1} // default in files; a missing weight in a body is 0
			}
			rest[name] = value
		default:
			rest[name] = value
		}
	}
	errs.decode(rest, tree, &d)
	if d.Connect != nil && !d.Connect.Native {
		d.Connect = nil // at most it requests a sidecar proxy, and Tribune has no service mesh
	}
	return d, errs.err()
}

// Check reads the definition of a check.
func Check(tree map[string]any, from Source) (api.CheckDefinition, error) {
	var d api.CheckDefinition
	container := ""
	errs := errorList{from: from}
	rest := map[string]any{}
	for _, key := range slices.Sorted(maps.Keys(tree)) {
		value := tree[key]
		name := normalize(key)
		switch name {
		case "id":
			rest["checkid"] = value
		case "args":
			rest["scriptargs"] = value
		case "dockercontainerid":
			var ok bool
			if container, ok = value.(string); !ok && value != nil {
				errs.add(key, fmt.Errorf("%v is not a string", value))
			}
		case "shell", "namespace", "partition", "exposedport", "proxyhttp", "proxygrpc":
			// Ignored: these belong to Docker checks, Consul Enterprise and the service mesh.
		default:
			rest[name] = value
		}
	}
	errs.decode(rest, tree, &d)
	if container != "" {
		d.ScriptArgs = InContainer(container, d.ScriptArgs)
	}
	return d, errs.err()
}

// InContainer returns a command line that runs args in a Docker container and exits with the same
// status (Docker documentation: docker exec). The "--" in it means nothing to Docker here. It tells such a check from a
// user's own script, also on disk, in a form that every release can run.
func InContainer(container string, args []string) []string {
	return append([]string{"docker", "exec", "--", container}, args...)
}

// Container reports whether a command is "docker exec", as are those that InContainer returns.
func Container(args []string) bool { return len(args) > 2 && args[0] == "docker" && args[1] == "exec" }

// Services reads one service or a list of them. For a file it continues after an invalid service, until it
// has maxErrors errors, and the error joins a *FieldError for each.
func Services(value any, from Source) ([]api.ServiceDefinition, error) {
	return readAll(value, from, "service", Service)
}

// Checks is like Services, but reads checks.
func Checks(value any, from Source) ([]api.CheckDefinition, error) { return checksIn(value, from) }

func checksIn(value any, from Source) ([]api.CheckDefinition, error) {
	return readAll(value, from, "check", Check)
}

func readAll[Item any](value any, from Source, noun string,
	read func(map[string]any, Source) (Item, error)) ([]Item, error) {
	trees, err := objects(value)
	if err != nil {
		return nil, err
	}
	var list []Item
	var errs []error
	for i, tree := range trees {
		if len(errs) >= maxErrors {
			break
		}
		item, err := read(tree, from)
		if err != nil && from == Body {
			return nil, err
		}
		for _, e := range fault.All(err) {
			errs = append(errs, prependPath(e, strconv.Itoa(i), noun+nameOf(tree)))
		}
		list = append(list, item)
	}
	return list, errors.Join(errs...)
}

// nameOf returns the quoted name of a service or check, or else its ID, with a leading space for use in errors.
func nameOf(tree map[string]any) string {
	for _, wanted := range []string{"name", "id", "checkid"} {
		for key, value := range tree {
			if text, ok := value.(string); ok && text != "" && normalize(key) == wanted {
				return fmt.Sprintf(" %q", text)
			}
		}
	}
	return ""
}

// objects returns value, which must be nil, an object or a list of objects, as a list of objects.
func objects(value any) ([]map[string]any, error) {
	switch v := value.(type) {
	case nil:
		return nil, nil
	case map[string]any:
		return []map[string]any{v}, nil
	case []map[string]any:
		return v, nil
	case []any:
		var list []map[string]any
		for _, e := range v {
			o, ok := e.(map[string]any)
			if !ok {
				return nil, fmt.Errorf("%v is not an object", e)
			}
			list = append(list, o)
		}
		return list, nil
	}
	return nil, fmt.Errorf("%v is not an object", value)
}

// normalize lowers a key's case and drops its underscores, so that enable_tag_override and
// EnableTagOverride become equal.
func normalize(key string) string { return strings.ToLower(strings.ReplaceAll(key, "_", "")) }

// mergeBlocks is a decode hook that merges a file's list of objects into one if the target is a struct or map. HCL,
// and JSON converted from it, represents each block as a list of objects.
func (from Source) mergeBlocks(_, to reflect.Type, value any) (any, error) {
	if to.Kind() == reflect.Pointer {
		to = to.Elem()
	}
	if from == Body || to.Kind() != reflect.Struct && to.Kind() != reflect.Map {
		return value, nil
	}
	blocks, err := objects(value)
	if err != nil {
		return value, nil // the decoder reports the wrong type
	}
	merged := map[string]any{}
	for _, b := range blocks {
		maps.Copy(merged, b)
	}
	return merged, nil
}

// duration is a decode hook for text such as "10s". In a body, a number means nanoseconds. In a file, a number is
// refused: it is never meant as nanoseconds (a check with ttl = 30 would expire at once).
func (from Source) duration(_, to reflect.Type, value any) (any, error) {
	if to != reflect.TypeFor[time.Duration]() {
		return value, nil
	}
	text, ok := value.(string)
	switch {
	case !ok && from == Body:
		return value, nil
	case !ok:
		return nil, fmt.Errorf("%v is not a duration such as 30s or 5m", value)
	case text == "":
		return time.Duration(0), nil
	}
	d, err := time.ParseDuration(text)
	if err != nil && from == Body {
		return nil, err // clients match this text
	}
	if err != nil {
		return nil, fmt.Errorf("%q is not a duration such as 30s or 5m", text)
	}
	return d, nil
}
