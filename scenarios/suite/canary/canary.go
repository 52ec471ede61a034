// Package canary tests the checks themselves. Each check must have a canary: a history or an event that
// it rejects. Canaries of invariants are injected into a world in which nothing else happens.
package canary

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/launch"
)

// PlantedAt is the virtual time at which Plant injects the first canary.
const PlantedAt = 10 * time.Minute

// World runs a program in a new simulated world, and writes its result as JSON. It is for child
// processes, and exits on an error.
func World[T any](out io.Writer, program func(w *sim.World) T) {
	model, err := netmodel.Named("lan")
	var result T
	if err == nil {
		err = sim.Run(sim.Options{Seed: 1, Model: model}, func(w *sim.World) { result = program(w) })
	}
	if err == nil {
		err = json.NewEncoder(out).Encode(result)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// Plant waits for PlantedAt, injects the canaries one at a time in no fixed order, and returns the violations of each.
func Plant(w *sim.World, canaries map[string]func()) map[string][]string {
	time.Sleep(PlantedAt)
	found := map[string][]string{}
	for name, inject := range canaries {
		before := len(w.Violations())
		found[name] = []string{}
		inject()
		for _, v := range w.Violations()[before:] {
			found[name] = append(found[name], v.Invariant+": "+v.Text)
		}
	}
	return found
}

// Result re-executes this binary as the named child program, and returns the result that World writes there.
func Result[T any](ctx context.Context, program string) (result T, err error) {
	child, err := launch.Spawn(ctx, launch.Spec{Main: program})
	if err != nil {
		return result, err
	}
	err = json.NewDecoder(child).Decode(&result)
	return result, errors.Join(err, child.Wait())
}

// Call is a call site that reports a failed check: the check's name, the format string, and the source position.
type Call struct{ Check, Format, Where string }

// Calls finds the calls that report a failed check, in the non-test files under dirs. F being one of functions, they
// have one of two forms: x.F("name", format), or v.F(reporter, format) with a variable v that a file under dirs
// declares with a field Name. In a concatenation of strings, only the literal parts count.
func Calls(dirs []string, functions ...string) ([]Call, error) {
	fset := token.NewFileSet()
	var calls []*ast.CallExpr
	names := map[string]string{} // by variable
	for _, dir := range dirs {
		err := filepath.WalkDir(dir, func(file string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
				return err
			}
			tree, err := parser.ParseFile(fset, file, nil, 0)
			if err != nil {
				return err
			}
			for n := range ast.Preorder(tree) {
				if call, ok := n.(*ast.CallExpr); ok && isCallTo(call, functions) {
					calls = append(calls, call)
				} else if v, ok := n.(*ast.ValueSpec); ok && len(v.Values) == 1 && nameField(v.Values[0]) != "" {
					names[v.Names[0].Name] = nameField(v.Values[0])
				}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	var all []Call
	for _, call := range calls {
		c := Call{Check: cmp.Or(literal(call.Args[0]), names[receiver(call)]), Where: fset.Position(call.Pos()).String()}
		if len(call.Args) > 1 {
			c.Format = literal(call.Args[1])
		}
		if c.Check != "" {
			all = append(all, c)
		}
	}
	return all, nil
}

// nameField returns the literal value of the field Name if e is a struct literal with one, and otherwise "".
func nameField(e ast.Expr) string {
	if value, ok := e.(*ast.CompositeLit); ok {
		for _, field := range value.Elts {
			if pair, ok := field.(*ast.KeyValueExpr); ok && types.ExprString(pair.Key) == "Name" {
				return literal(pair.Value)
			}
		}
	}
	return ""
}

// receiver returns the identifier before the name of the called method: v for both v.F() and pkg.v.F().
func receiver(call *ast.CallExpr) string {
	x := types.ExprString(call.Fun.(*ast.SelectorExpr).X)
	return x[strings.LastIndex(x, ".")+1:]
}

// isCallTo reports whether call invokes one of the functions with at least one argument.
func isCallTo(call *ast.CallExpr, functions []string) bool {
	f, ok := call.Fun.(*ast.SelectorExpr)
	return ok && len(call.Args) > 0 && slices.Contains(functions, f.Sel.Name)
}

// literal returns the value of a string literal, or the literal parts of a concatenation; "" for other expressions.
func literal(e ast.Expr) string {
	if sum, ok := e.(*ast.BinaryExpr); ok {
		return literal(sum.X) + literal(sum.Y)
	}
	l, ok := e.(*ast.BasicLit)
	if !ok {
		return ""
	}
	text, err := strconv.Unquote(l.Value)
	if err != nil {
		return "" // a number
	}
	return text
}

// Checks returns the names of the checks in calls, sorted.
func Checks(calls []Call) []string {
	var names []string
	for _, c := range calls {
		names = append(names, c.Check)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Missing returns a message for each call that no canary reaches, that is, whose format matches no violation that
// the canaries of its check caused. The keys of found are the canaries' names: that of the check, optionally followed
// by a comma and a description.
func Missing(calls []Call, found map[string][]string) []string {
	var missing []string
	for _, c := range calls {
		covered := false
		for name, violations := range found {
			if name != c.Check && !strings.HasPrefix(name, c.Check+", ") {
				continue
			}
			covered = covered || slices.ContainsFunc(violations, func(v string) bool {
				text, ok := strings.CutPrefix(v, c.Check+": ")
				return ok && matches(c.Format, text)
			})
		}
		if !covered {
			missing = append(missing, fmt.Sprintf(
				"%s: no canary of %q reports %q (got %q); add one to the tests of its package",
				c.Where, c.Check, c.Format, found[c.Check]))
		}
	}
	return missing
}

// matches reports whether text matches format, in which each lowercase verb stands for any text.
func matches(format, text string) bool {
	parts := regexp.MustCompile(`%[-+#0-9.]*[a-z]`).Split(format, -1)
	for i, p := range parts {
		parts[i] = regexp.QuoteMeta(p)
	}
	return regexp.MustCompile("(?s)^" + strings.Join(parts, ".*") + "$").MatchString(text)
}
