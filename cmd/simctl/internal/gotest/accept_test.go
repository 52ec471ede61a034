package gotest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tribune/sim/detrt"
	"tribune/sim/detrt/deadlock"
)

func TestReadAcceptList(t *testing.T) {
	for content, want := range map[string]string{
		"# nothing\n\n": "[]",
		"\ufeffLeak\ta.F #why\r\n lock b.G a.(*T).F # x": "[leak a.F lock a.T.F b.G]",
		"\nleak a.F # ":      ":2: the entry has no reason",
		"race a.F # why":     `:1: unknown kind "race"`,
		"leak # why":         "KIND FUNCTION # REASON",
		"leak a.go:12 # why": `"a.go:12" is no function`,
	} {
		name := filepath.Join(t.TempDir(), AcceptedFile)
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		l, err := readAcceptList(name)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(l.entries)
		}
		if !strings.Contains(got, want) {
			t.Errorf("readAcceptList() of %q = %s, want %s", content, got, want)
		}
	}
}

func FuzzParseEntry(f *testing.F) {
	f.Add("lock b.G a.(*T).F # why")
	f.Add("#")
	f.Fuzz(func(t *testing.T, line string) {
		e, err := parseEntry(line)
		if err != nil {
			return
		}
		if again, err := parseEntry(e.String() + " # why"); again != e {
			t.Errorf("parseEntry(%q) = %v, which parses as %v, %v", line, e, again, err)
		}
	})
}

func TestFunctionAt(t *testing.T) {
	p := source{"example.com/m/project", "testdata/recent/project"}
	all := sources{"/src": p, p.importPath: p}
	for site, want := range map[detrt.Site]string{
		{File: "/src/project.go", Line: 18}:                        p.importPath + ".pool.abandon",
		{File: "/src/project_test.go", Line: 17}:                   p.importPath + ".broken",
		{File: "example.com/m@v1.0.0/project/project.go", Line: 5}: p.importPath + ".size",
		{}: "",
	} {
		if got := all.functionAt(site); got != want {
			t.Errorf("functionAt(%v) = %q, want %q", site, got, want)
		}
	}
}

func TestUnfoundEntriesAreNamed(t *testing.T) {
	found := entry{deadlock.Leak, "m/a.Found"}
	l := &acceptList{
		entries: []entry{found, {deadlock.Leak, "m/a.Fixed"}, {deadlock.Lock, "m/b.Other"}},
		found:   map[entry]bool{found: true},
	}
	for _, c := range []struct{ pattern, run, want string }{
		{"./...", "", "  leak m/a.Fixed\n  lock m/b.Other\n"},
		{"./a", "", "  leak m/a.Fixed\n"},
		{"./...", "One", ""},
	} {
		s := Suite{o: Options{Packages: []string{c.pattern}, Run: c.run}, packages: []*pkg{{path: "m/a"}}, accepted: []*acceptList{l}}
		remarks, err := s.reviewAccepted()
		if _, got, _ := strings.Cut(remarks, ":\n"); got != c.want || err != nil {
			t.Errorf("-run %q %s: reviewAccepted() = %q, %v; want the entries %q", c.run, c.pattern, remarks, err, c.want)
		}
	}
}
