package revision_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/fstest"

	"tribune/sim/launch/revision"
)

func module() fstest.MapFS {
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"go.mod":                  "// The app.\nmodule a.test/app // v1\n",
		"app.go":                  "package app\n",
		"cmd/main.go":             "package main\n\nimport (\n\t\"a.test/app/ui\"\n\tx \"a.test/app\"\n\t\"a.test/apple\"\n)\n\nconst s = \"a.test/app/ui\"\n",
		"cmd/main_test.go":        "package main\n\nimport \"a.test/app/unused\"\n",
		"cmd/main_windows.go":     "package main\n\nimport \"a.test/windows\"\n",
		"ui/ui.go":                "package ui\n\nimport \"embed\"\n\n//go:embed assets\nvar assets embed.FS\n",
		"ui/assets/css/style.css": "body {}",
		"unused/unused.go":        "package unused\n",
		"asm/asm.go":              "package asm\n",
		"asm/asm.s":               "",
		"broken/broken.go":        "package broken\n\nimport (\n",
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return files
}

// repository returns the directory of a module within a git repository. Its only commit has the tag v1, and its
// working tree has no files.
func repository(t *testing.T) string {
	t.Helper()
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	dir := filepath.Join(t.TempDir(), "app")
	if err := os.CopyFS(dir, module()); err != nil {
		t.Fatal(err)
	}
	for _, args := range []string{"init", "add .", "-c user.name=a -c user.email=a@a.test commit -m v1", "tag v1", "rm -r ."} {
		cmd := exec.Command("git", strings.Fields(args)...)
		cmd.Dir, cmd.Env = filepath.Dir(dir), []string{"GIT_CONFIG_NOSYSTEM=1"}
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("git %s: %v\n%s", args, err, out)
		}
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestCopy(t *testing.T) {
	repo, dir := repository(t), t.TempDir()
	if err := os.CopyFS(dir, module()); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"v1", "HEAD", dir} {
		s, err := revision.Open(name, repo)
		if err != nil {
			t.Fatal(err)
		}
		c, err := s.Copy("cmd", "old")
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]string{}
		for _, p := range c.Patches {
			got[p.File] = p.New
		}
		want := map[string]string{
			"old/app.go":                  "package app\n",
			"old/cmd/main.go":             "package main\n\nimport (\n\t\"old/ui\"\n\tx \"old\"\n\t\"a.test/apple\"\n)\n\nconst s = \"a.test/app/ui\"\n",
			"old/ui/ui.go":                string(module()["ui/ui.go"].Data),
			"old/ui/assets/css/style.css": "body {}",
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("Copy() of %s has the files\n%q\nwant\n%q", name, got, want)
		}
		lists, wantLists := [][]string{c.Packages, c.Imports}, [][]string{{"old/cmd", "old", "old/ui"}, {"a.test/apple", "embed"}}
		if !reflect.DeepEqual(lists, wantLists) {
			t.Errorf("Copy() of %s has the packages and imports %q, want %q", name, lists, wantLists)
		}
	}
}

func TestErrors(t *testing.T) {
	repo := repository(t)
	for _, c := range []struct{ name, moduleDir, dir, want string }{
		{"v0", repo, "cmd", "if that is a shallow clone, run git fetch"},
		{"--all", repo, "cmd", "no such commit or tag"},
		{"v1", filepath.Join(repo, "missing"), "cmd", "cannot be read"},
		{"v1", repo, "server", `revision "v1" has no directory server`},
		{"v1", repo, "asm", "has C or assembly code"},
		{"v1", repo, "broken", "broken/broken.go:3"},
	} {
		s, err := revision.Open(c.name, c.moduleDir)
		if err == nil {
			_, err = s.Copy(c.dir, "old")
		}
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("Open(%q) and Copy(%q) = %v, want an error with %q", c.name, c.dir, err, c.want)
		}
	}
}
