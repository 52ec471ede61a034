package gotest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"tribune/internal/text"
	"tribune/sim/detrt/deadlock"
)

// AcceptedFile, beside go.mod, lists the findings that a module accepts.
const AcceptedFile = "simctl-accepted.txt"

const acceptedHeading = "# Findings that simctl test accepts, one on each line: KIND FUNCTION # REASON\n"

var kindNames = []string{deadlock.Crash: "crash", deadlock.Lock: "lock", deadlock.Leak: "leak"}

// entry identifies a finding in a way that survives most edits of the code.
type entry struct {
	kind      deadlock.Kind
	functions string // sorted, and separated by spaces; a deadlock or a race may have several
}

func newEntry(kind deadlock.Kind, functions []string) entry {
	slices.Sort(functions)
	return entry{kind, strings.Join(slices.Compact(functions), " ")}
}

func (e entry) String() string { return kindNames[e.kind] + " " + e.functions }

// acceptList is the AcceptedFile of a module, which need not exist, and what the runs have found.
type acceptList struct {
	name    string
	text    string
	entries []entry
	sources sources

	mu    sync.Mutex
	found map[entry]bool
}

// loadAccepted gives each package the list of its module, and a dependency that of the current one.
func (s *Suite) loadAccepted(ctx context.Context) error {
	goMod, err := goCommand(ctx, "env", "-json=false", "GOMOD")
	if err != nil {
		return err
	}
	current, inModule := strings.CutSuffix(string(goMod), "go.mod\n")
	if !inModule {
		current = "."
	}
	listOnce := sync.OnceValues(func() (sources, error) { return listSources(ctx, s.o) })
	for _, p := range s.packages {
		name := filepath.Join(cmp.Or(p.mainModule, current), AcceptedFile)
		if i := slices.IndexFunc(s.accepted, func(l *acceptList) bool { return l.name == name }); i >= 0 {
			p.accepted = s.accepted[i]
			continue
		}
		l, err := readAcceptList(name)
		if err != nil {
			return err
		}
		if len(l.entries) == 0 && !s.o.Accept {
			continue
		}
		if l.sources, err = listOnce(); err != nil {
			return err
		}
		p.accepted = l
		s.accepted = append(s.accepted, l)
	}
	return nil
}

func readAcceptList(name string) (*acceptList, error) {
	content, err := text.ReadFile(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	l := &acceptList{name: name, text: string(text.NormalizeNewlines(content)), found: map[entry]bool{}}
	for i, line := range strings.Split(l.text, "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		e, err := parseEntry(line)
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", name, i+1, err)
		}
		l.entries = append(l.entries, e)
	}
	return l, nil
}

func parseEntry(line string) (entry, error) {
	finding, reason, _ := strings.Cut(line, "#")
	words := strings.Fields(finding)
	if len(words) < 2 {
		return entry{}, errors.New("write an entry as KIND FUNCTION # REASON")
	}
	kind := slices.Index(kindNames, strings.ToLower(words[0]))
	if kind < 0 {
		return entry{}, fmt.Errorf("unknown kind %q; the kinds are %s", words[0], strings.Join(kindNames, ", "))
	}
	if strings.TrimSpace(reason) == "" {
		return entry{}, errors.New("the entry has no reason; add one after a #")
	}
	functions := words[1:]
	for i, function := range functions {
		if !strings.Contains(function, ".") || strings.Contains(function, ":") {
			return entry{}, fmt.Errorf("%q is no function with its package, such as example.com/pool.Worker.run", function)
		}
		functions[i] = strings.NewReplacer("(", "", "*", "", ")", "").Replace(function) // as copied from a stack
	}
	return newEntry(deadlock.Kind(kind), functions), nil
}

// accepts records a finding, and reports whether the list has it. One without a known function goes by its test.
func (l *acceptList) accepts(f deadlock.Finding, test string) bool {
	if f.Kind == deadlock.Idle {
		return false
	}
	var functions []string
	for _, site := range f.Sites {
		if name := l.sources.functionAt(site); name != "" {
			functions = append(functions, name)
		}
	}
	if functions == nil {
		functions = []string{test}
	}
	e := newEntry(f.Kind, functions)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.found[e] = true
	return slices.Contains(l.entries, e)
}

// compare returns the findings that the list lacks, and the entries that no run has found.
func (l *acceptList) compare() (unlisted, unfound []entry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	found := slices.SortedFunc(maps.Keys(l.found), func(a, b entry) int { return cmp.Compare(a.String(), b.String()) })
	unlisted = slices.DeleteFunc(found, func(e entry) bool { return slices.Contains(l.entries, e) })
	unfound = slices.DeleteFunc(slices.Clone(l.entries), func(e entry) bool { return l.found[e] })
	return unlisted, unfound
}

// extend appends entries to the file.
func (l *acceptList) extend(entries []entry) error {
	content := strings.TrimSuffix(cmp.Or(l.text, acceptedHeading), "\n") + "\n"
	for _, e := range entries {
		content += e.String() + " # TODO: say why this is acceptable\n"
	}
	return os.WriteFile(l.name, []byte(content), 0o666)
}

// reviewAccepted applies Options.Accept after all runs, and returns what the summary says about the lists.
func (s *Suite) reviewAccepted() (string, error) {
	var b strings.Builder
	list := func(heading string, entries []entry) {
		if len(entries) > 0 {
			fmt.Fprintf(&b, "\n%s:\n", heading)
		}
		for _, e := range entries {
			fmt.Fprintf(&b, "  %v\n", e)
		}
	}
	for _, l := range s.accepted {
		unlisted, unfound := l.compare()
		if s.o.Accept && len(unlisted) > 0 {
			if err := l.extend(unlisted); err != nil {
				return b.String(), fmt.Errorf("-accept: %w", err)
			}
			list("Added to "+l.name+"; give the reasons there", unlisted)
		}
		unfound = slices.DeleteFunc(unfound, func(e entry) bool { return !s.looksFor(e) })
		list("Accepted in "+l.name+", but not found under these seeds", unfound)
	}
	return b.String(), nil
}

// looksFor reports whether the suite has the tests that would show an entry: all, or those of its package.
func (s *Suite) looksFor(e entry) bool {
	if s.o.Run != "" || s.o.Skip != "" {
		return false
	}
	declares := func(p *pkg) bool { return strings.HasPrefix(e.functions, p.path+".") }
	return slices.Contains(s.o.Packages, "./...") || slices.ContainsFunc(s.packages, declares)
}
