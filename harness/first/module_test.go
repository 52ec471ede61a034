package first

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLayouts(t *testing.T) {
	const library = "module example.com/c\ngo 1.26\nrequire example.com/lib v1.0.0\n"
	for _, c := range []struct {
		name   string
		files  map[string]string // besides cmd/main.go
		layout Layout
		want   map[string]string // a part of each written file
	}{
		{"libraries", map[string]string{"go.mod": library}, "", map[string]string{
			"cmd/world/world_test.go": `Package: "example.com/c/cmd"`, "cmd/world/go.mod": "replace example.com/c => ../../\n"}},
		{"older Go", map[string]string{"go.mod": "module example.com/c\ngo 1.21\n"}, "", map[string]string{
			"cmd/world/world_test.go": "package world", "cmd/world/go.mod": "module example.com/c/cmd/world\n\ngo 1.26\n"}},
		{"workspace", map[string]string{"go.mod": "module example.com/c\ngo 1.26\n", "go.work": "go 1.26\nuse .\n"}, "",
			map[string]string{"cmd/world/world_test.go": "", "cmd/world/go.mod": "",
				"cmd/world/go.work": "go " + goRelease + "\n\nuse .\n"}},
		{"directory world exists", map[string]string{"go.mod": library, "cmd/world/world.go": "package world"}, "",
			map[string]string{"cmd/worldtest/world_test.go": "", "cmd/worldtest/go.mod": "/cmd/worldtest\n"}},
		{"no libraries and current Go", map[string]string{"go.mod": "module example.com/c\ngo 1.26\n"}, "",
			map[string]string{"cmd/world_test.go": "Func: main"}},
		{"requires Tribune", map[string]string{"go.mod": library + "require tribune v0.0.0\n"}, "",
			map[string]string{"cmd/world_test.go": "Func: main"}},
		{"layout package", map[string]string{"go.mod": library}, SameModule,
			map[string]string{"cmd/world_test.go": "Func: main"}},
		{"layout module", map[string]string{"go.mod": "module example.com/c\ngo 1.26\n"}, OwnModule,
			map[string]string{"cmd/world/world_test.go": "", "cmd/world/go.mod": ""}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Setenv("GOWORK", "")
			dir := filepath.Join(t.TempDir(), "my program")
			c.files["cmd/main.go"] = "package main\nfunc main() {}\n"
			for name, text := range c.files {
				name = filepath.Join(dir, name)
				if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			var output strings.Builder
			if err := (Options{Layout: c.layout}).Write(dir, &output); err != nil {
				t.Fatal(err)
			}
			for name, want := range c.files {
				if text, err := os.ReadFile(filepath.Join(dir, name)); err != nil || string(text) != want {
					t.Errorf("after Write(), %s = %q, %v; want it unchanged: %q", name, text, err, want)
				}
			}
			for name, want := range c.want {
				if text, err := os.ReadFile(filepath.Join(dir, name)); err != nil || !strings.Contains(string(text), want) {
					t.Errorf("after Write(), %s = %q, %v; want it to contain %q", name, text, err, want)
				}
				for _, want := range []string{"cd '" + filepath.Join(dir, filepath.Dir(name)) + "'\n", "-run '^TestFaults$'"} {
					if !strings.Contains(output.String(), want) {
						t.Errorf("Write() printed\n%s\nwant %q in it", output.String(), want)
					}
				}
			}
			if err := Write(dir, File, &output); err == nil || !strings.Contains(err.Error(), "already tests") {
				t.Errorf("second Write() = %v, want an error that the command already has a test", err)
			}
		})
	}
}

func TestGoVersionMatchesGoMod(t *testing.T) {
	m, err := readModule(".")
	if err != nil || m.Go != goRelease || !strings.HasPrefix(m.Go+".", goVersion+".") {
		t.Errorf("go.mod has go %s, %v; want %s, of language version %s", m.Go, err, goRelease, goVersion)
	}
}
