package gotest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// pkg is a package whose tests are to run.
type pkg struct {
	path, dir  string
	repository string // the directory whose files its tests can read; "" for the standard library
	mainModule string // the root of its module; "" for a dependency
	godebug    string // the test binary's default for GODEBUG
	hasFiles   bool   // it has test files
	tests      []test // those that the options select

	refused string // why none of its tests can be simulated
	err     error  // why it does not build
	binary  string

	accepted *acceptList // nil if there is none
	coverage profile
}

// listed is a package as go list prints it.
type listed struct {
	ImportPath, Dir, DefaultGODEBUG    string
	Match, Deps                        []string
	GoFiles, TestGoFiles, XTestGoFiles []string
	Module                             *struct {
		Dir  string
		Main bool
	}
	Error      *listError
	DepsErrors []*listError
}

type listError struct{ Pos, Err string }

// err returns the package's first error, or nil.
func (l listed) err() error {
	for _, e := range append([]*listError{l.Error}, l.DepsErrors...) {
		if e != nil {
			return errors.New(strings.TrimPrefix(e.Pos+": "+e.Err, ": "))
		}
	}
	return nil
}

// listPackages returns the packages that the options select, with their tests.
func listPackages(ctx context.Context, o Options) ([]*pkg, error) {
	run, err := parsePattern("run", o.Run)
	if err != nil {
		return nil, err
	}
	if _, err := parsePattern("with", o.With); err != nil {
		return nil, err
	}
	var skip pattern
	if o.Skip != "" {
		if skip, err = parsePattern("skip", o.Skip); err != nil {
			return nil, err
		}
	}
	if i := slices.IndexFunc(o.Packages, isGoFile); i >= 0 {
		return nil, fmt.Errorf("%s is a file: give its package, and select tests with -run", o.Packages[i])
	}
	all, err := goList(ctx, o)
	if err != nil {
		return nil, err
	}
	var packages []*pkg
	for _, l := range all {
		if len(l.Match) == 0 || strings.Contains(l.ImportPath, " [") {
			continue // generated for a test
		}
		p := &pkg{path: l.ImportPath, dir: l.Dir, hasFiles: len(l.TestGoFiles)+len(l.XTestGoFiles) > 0, err: l.err()}
		if l.Module != nil {
			p.repository = repositoryOf(l.Module.Dir)
			if l.Module.Main {
				p.mainModule = l.Module.Dir
			}
		}
		i := slices.IndexFunc(all, func(main listed) bool { return main.ImportPath == l.ImportPath+".test" })
		if i >= 0 && p.err == nil {
			var names []string
			names, p.err = testNames(all[i])
			p.tests, p.godebug = selectTests(names, run, skip), all[i].DefaultGODEBUG
			if o.With != "" {
				for j, t := range p.tests {
					p.tests[j] = t.joined(o.With, o.Skip, o.Shuffle)
				}
			}
			if slices.Contains(all[i].Deps, "tribune/sim/launch") {
				p.refused = "its package starts simulations of its own; run it with go test"
			}
		}
		packages = append(packages, p)
	}
	if len(packages) == 0 {
		return nil, fmt.Errorf("%s matches no packages", strings.Join(o.Packages, " "))
	}
	return packages, nil
}

// repositoryOf returns the root of the repository that contains a module, or else that of the outermost module or
// workspace. It stays below the directories that are empty on the simulated machine.
func repositoryOf(module string) string {
	root := module
	limits := []string{"/", ".", "", filepath.Clean(os.Getenv("HOME")), filepath.Clean(os.TempDir())}
	for dir := module; !slices.Contains(limits, dir); dir = filepath.Dir(dir) {
		has := func(name string) bool {
			_, err := os.Stat(filepath.Join(dir, name))
			return err == nil
		}
		switch {
		case slices.ContainsFunc([]string{".git/HEAD", ".hg", ".jj", ".svn", ".bzr"}, has):
			return dir
		case slices.ContainsFunc([]string{".git", "go.mod", "go.work"}, has): // a submodule has a file .git
			root = dir
		}
	}
	return root
}

// GoFlags returns the words of the go command's setting GOFLAGS.
func GoFlags(ctx context.Context) (words []string, err error) {
	out, err := goCommand(ctx, "env", "-json=false", "GOFLAGS") // GOFLAGS itself may have -json
	for _, m := range quotedWord.FindAllStringSubmatch(string(out), -1) {
		words = append(words, m[1]+m[2]+m[3])
	}
	return words, err
}

var quotedWord = regexp.MustCompile(`'([^']*)'|"([^"]*)"|(\S+)`)

func isGoFile(name string) bool {
	info, err := os.Stat(name)
	return strings.HasSuffix(name, ".go") && err == nil && !info.IsDir()
}

// goList lists the packages, and those that go test generates for them.
func goList(ctx context.Context, o Options) (all []listed, err error) {
	const fields = "ImportPath,Dir,DefaultGODEBUG,Match,Deps,GoFiles,TestGoFiles,XTestGoFiles,Module,Error,DepsErrors"
	args := []string{"list", "-e", "-test", "-json=" + fields, "-cover=false"}
	out, err := goCommand(ctx, slices.Concat(args, o.listFlags(), o.Packages)...)
	for d := json.NewDecoder(bytes.NewReader(out)); err == nil && d.More(); {
		var l listed
		err = d.Decode(&l)
		all = append(all, l)
	}
	return all, err
}

// goCommand runs the go command, and returns its output. The error has its message.
func goCommand(ctx context.Context, args ...string) ([]byte, error) {
	out, err := exec.CommandContext(ctx, "go", args...).Output()
	var exit *exec.ExitError
	switch {
	case errors.Is(err, exec.ErrNotFound):
		return nil, errors.New("the go command is not in PATH; install Go from https://go.dev/dl")
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case errors.As(err, &exit):
		return nil, errors.New(strings.TrimSpace(string(exit.Stderr)))
	}
	return out, err
}

// tableRow matches a test in the main package that go test generates: {"TestA", _test.TestA},
var tableRow = regexp.MustCompile(`(?m)^\s*\{"((?:Test|Fuzz|Example)[^"]*)", _`)

// testNames returns the tests of a generated main package. Unlike -test.list it does not run TestMain, which may be
// impossible to simulate.
func testNames(main listed) (names []string, err error) {
	if err := main.err(); err != nil {
		return nil, err
	}
	for _, file := range main.GoFiles {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		for _, m := range tableRow.FindAllSubmatch(text, -1) {
			names = append(names, string(m[1]))
		}
	}
	return names, nil
}
