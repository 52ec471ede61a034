package launch

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tribune/sim/detrt"
)

// fakeGo is a go command with the version $INSTALLED, which switches to the toolchain $TESTED like the real one.
const fakeGo = `#!/bin/sh
fail() { echo "go: $1" >&2; exit 1; }
version=$INSTALLED root=$INSTALLED_ROOT
case $GOTOOLCHAIN in
"$TESTED+path") fail "cannot find $TESTED in PATH" ;;
"$TESTED")
	[ "$PROBLEM" != offline ] || fail "toolchain not available"
	[ "$PROBLEM $1" != "newer list" ] || fail "go.mod requires go >= 1.99"
	version=$GOOD root=$GOOD_ROOT
esac
printf '{"GOVERSION": "%s", "GOROOT": "%s", "GOTOOLCHAIN": "%s"}' "$version" "$root" "$GOTOOLCHAIN"
`

func TestSelectTool(t *testing.T) {
	good, goodRoot, err := Toolchain()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir() // as a GOROOT, it fits no patch
	if err := os.WriteFile(filepath.Join(dir, "go"), []byte(fakeGo), 0o755); err != nil {
		t.Fatal(err)
	}
	const unsupported = "not with go1.99.0"
	for _, c := range []struct {
		name, installed, root, setting, problem string
		wantLines                               int
		wantErr                                 []string
	}{
		{"supported", good, goodRoot, "auto", "offline", 0, nil},
		{"next release", "go1.99.0", dir, "auto", "", 1, nil},
		{"point release that a patch does not fit", detrt.NewestGo() + "9", dir, "auto", "", 1, nil},
		{"local", "go1.99.0", dir, "local", "", 0, []string{unsupported, "export GOTOOLCHAIN="}},
		{"no downloads", "go1.99.0", dir, "path", "", 1, []string{unsupported, "in PATH"}},
		{"no network", "go1.99.0", dir, "auto", "offline", 1, []string{unsupported, "not available"}},
		{"module needs the next release", "go1.99.0", dir, "auto", "newer", 1, []string{unsupported, "requires go"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			for name, value := range map[string]string{
				"PATH": dir, "GOTOOLCHAIN": c.setting, announcedVar: "", "PROBLEM": c.problem, "TESTED": detrt.NewestGo(),
				"INSTALLED": c.installed, "INSTALLED_ROOT": c.root, "GOOD": good, "GOOD_ROOT": goodRoot,
			} {
				t.Setenv(name, value)
			}
			var log strings.Builder
			for range 2 {
				got, err := selectTool(module{"example.com/m", dir}, nil, &log)
				if c.wantErr == nil && (err != nil || got.GOROOT != goodRoot) {
					t.Fatalf("selectTool() = %+v, %v; want the toolchain in %s", got, err, goodRoot)
				}
				for _, want := range c.wantErr {
					if !strings.Contains(fmt.Sprint(err), want) {
						t.Fatalf("selectTool() = %v, want an error with %q", err, want)
					}
				}
			}
			if got := strings.Count(log.String(), "\n"); got != c.wantLines {
				t.Errorf("two calls of selectTool() printed %q, want %d lines", &log, c.wantLines)
			}
		})
	}
}
