package stepwise_test

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/consul/api/watch"

	"tribune/impl/api"
	"tribune/impl/config"
	"tribune/impl/httpapi"
	"tribune/internal/testenv"
	"tribune/internal/testsim"
	"tribune/scenarios/model/jsondiff"
	"tribune/scenarios/plan/draw"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/sim/launch"
	"tribune/sim/trace"
)

// bodies has the types of request bodies.
var bodies = map[string]reflect.Type{
	"/v1/agent/service/register": reflect.TypeFor[api.ServiceDefinition](),
	"/v1/catalog/register":       reflect.TypeFor[api.RegisterRequest](),
	"/v1/catalog/deregister":     reflect.TypeFor[api.DeregisterRequest](),
	"/v1/session/create":         reflect.TypeFor[api.Session](),
	"/v1/query":                  reflect.TypeFor[api.PreparedQuery](),
	"/v1/acl/token":              reflect.TypeFor[api.ACLToken](),
	"/v1/acl/policy":             reflect.TypeFor[api.ACLPolicy](),
	"/v1/acl/role":               reflect.TypeFor[api.ACLRole](),
	"/v1/agent/check/register":   reflect.TypeFor[api.CheckDefinition](),
}

// inputs has the inputs of the agent, such as "param:stale", and whether a storm has given them a value.
type inputs map[string]bool

// matches returns the first groups of the matches in the files of a pattern, except tests.
func matches(t *testing.T, files, expression string) (all []string) {
	names, _ := filepath.Glob(files)
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(expression).FindAllStringSubmatch(string(text), -1) {
			if !strings.HasSuffix(name, "_test.go") && !strings.Contains(m[0], "old name of") {
				all = append(all, m[1])
			}
		}
	}
	if len(all) == 0 {
		t.Fatalf("%s has no match of %s, want a table of inputs", files, expression)
	}
	return all
}

func productInputs(t *testing.T) inputs {
	in := inputs{}
	for route, methods := range httpapi.Routes() {
		for _, method := range methods {
			in["route:"+route+":"+method] = false
		}
	}
	for _, typ := range bodies {
		in.addFields(typ, nil)
	}
	pc := reflect.ValueOf(watch.Parse).Pointer()
	library, _ := runtime.FuncForPC(pc).FileLine(pc)
	for kind, names := range map[string][]string{
		"param:": matches(t, "../../../impl/httpapi/*.go", `(?:\bq|Query\(\))(?:\.Get\(|\.Has\(|\[|, )"([a-z_-]+)"`),
		"watch:": matches(t, path.Dir(library)+"/*.go", `"(\w+)": +\w+Watch,`),
		// A test of package config keeps this page equal to its table.
		"key:": matches(t, "../../../docs/reference/configuration.md", "(?m)^\\| `([\\w.]+)`(?: \\|[^|\n]*){4}\\|$"),
	} {
		for _, name := range names {
			in[kind+name] = false
		}
	}
	return in
}

// addFields adds the fields of a type, and marks those that are set in a JSON value of it. It enters only those, so
// that one exemption covers a whole structure.
func (in inputs) addFields(typ reflect.Type, value any) {
	switch typ.Kind() {
	case reflect.Pointer:
		in.addFields(typ.Elem(), value)
	case reflect.Slice:
		items, _ := value.([]any)
		for _, item := range items {
			in.addFields(typ.Elem(), item)
		}
	case reflect.Struct:
		object, _ := value.(map[string]any)
		for f := range typ.Fields() {
			name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			if name == "" {
				name = strings.TrimPrefix(f.Name, "Script") // the API calls ScriptArgs Args
			}
			input := "field:" + typ.Name() + "." + f.Name
			switch {
			case !f.IsExported() || name == "-":
			case f.Anonymous:
				in.addFields(f.Type, value)
			case !slices.Contains([]string{"empty", `""`, "0", "false"}, jsondiff.Text(object[name])):
				in[input] = true
				in.addFields(f.Type, object[name])
			case !in[input]:
				in[input] = false
			}
		}
	}
}

// markKeys marks the keys of a configuration, and the types of its watches.
func (in inputs) markKeys(key string, v reflect.Value) {
	switch in["key:"+key] = true; v.Kind() {
	case reflect.Interface:
		in.markKeys(key, v.Elem())
	case reflect.Map:
		for name, inner := range v.Seq2() {
			in.markKeys(strings.TrimPrefix(key+"."+name.String(), "."), inner)
		}
	case reflect.Slice:
		for _, item := range v.Seq2() {
			in.markKeys(key, item)
		}
	default:
		if key == "watches.type" {
			in[fmt.Sprint("watch:", v)] = true
		}
	}
}

func (in inputs) markStep(s spec.Step) {
	if tree, err := config.Parse([]byte(s.Body), path.Ext(s.File) == ".json"); s.File != "" && err == nil {
		in.markKeys("", reflect.ValueOf(tree))
	}
	_, target, _ := strings.Cut(s.HTTP, " ")
	if route, _, _ := strings.Cut(target, "?"); bodies[route] != nil {
		body, _ := jsondiff.Parse([]byte(s.Body))
		in.addFields(bodies[route], body)
	}
}

// markRequest marks the route and the parameters of a request in a trace.
func (in inputs) markRequest(text string) {
	method, rest, _ := strings.Cut(text, " ")
	target, _, _ := strings.Cut(rest, " ")
	u, err := url.Parse(target)
	if err != nil {
		return
	}
	for name := range u.Query() {
		in["param:"+name] = true
	}
	for route := u.Path; len(route) > 1; route, _ = path.Split(strings.TrimSuffix(route, "/")) {
		if _, exists := in["route:"+route+":"+method]; exists {
			in["route:"+route+":"+method] = true
			return
		}
	}
}

func (in inputs) markRun(t *testing.T, s spec.Scenario) {
	var recording bytes.Buffer
	order := runner.Order{Scenario: s, Seed: s.Seed, Trace: true}
	r, err := runner.Run(t.Context(), testsim.Binary(t), order, launch.Perturb{}, runner.Listener{Trace: &recording})
	if err != nil || !r.OK() {
		t.Fatalf("storm %d: error %v and violations %v, want none", s.Seed, err, r.Violations)
	}
	for _, step := range r.Stepped.Steps {
		in.markStep(step)
	}
	for events := trace.NewReader(&recording); ; {
		e, err := events.Next()
		if err == io.EOF {
			return
		} else if err != nil {
			t.Fatal(err)
		}
		if e.Kind == trace.Op {
			in.markRequest(e.Text)
		}
	}
}

// untried returns the inputs that have had no value, and for which testdata/exempt.txt gives no reason.
func (in inputs) untried(t *testing.T) []string {
	patterns := strings.Fields(strings.Join(matches(t, "testdata/exempt.txt", `(?m)^\t(.+)`), " "))
	exempt := regexp.MustCompile("^(" + strings.Join(patterns, "|") + ")$")
	return slices.DeleteFunc(slices.Sorted(maps.Keys(in)), func(name string) bool { return in[name] || exempt.MatchString(name) })
}

// TestLongStormsTryEveryInput compares the stepwise ones of the first 40 storms with the agent's tables. So that it needs
// no luck, it goes on to later storms for the few inputs that those may miss.
func TestLongStormsTryEveryInput(t *testing.T) {
	testenv.Long(t)
	const storms, tolerated = 40, 10
	in, storm := productInputs(t), parse(t, "storm: true\nfocus: each")
	for seed := uint64(1); seed <= 4*storms; seed++ {
		if s := draw.Scenario(storm, seed); s.IsStepwise() {
			in.markRun(t, s)
		}
		if n := len(in.untried(t)); seed >= storms && (n == 0 || n > tolerated) {
			t.Logf("%d storms", seed)
			break
		}
	}
	if untried := in.untried(t); len(untried) > 0 {
		t.Errorf("no storm tries %s; generate them, or give a reason in testdata/exempt.txt", strings.Join(untried, " "))
	}
}
