package archtest

import "testing"

// TestAgentUsesFilepathForFiles guards against package path in the names of files. That works on Linux, but on Windows
// it misses backslashes and drives, and turns //host/share into /host/share.
func TestAgentUsesFilepathForFiles(t *testing.T) {
	exempt := []string{
		"impl/cli/exec.go", "impl/cli/kv.go", "impl/cli/lock.go", "impl/local/rexec/rexec.go", "impl/config/keys.go", // keys
		"impl/httpapi/ui",     // keys and URLs
		"impl/backup/archive", // members of tar files
		"impl/cli/version.go", // converts backslashes first
		"impl/host",           // not used by the agent
	}
	fset, packages := parseModule(t)
	for _, files := range packages {
		for _, f := range files {
			name := fset.Position(f.Pos()).Filename
			for _, spec := range f.Imports {
				if spec.Path.Value == `"path"` && within(name, "impl") && !within(name, exempt...) {
					t.Errorf("%s imports path, want path/filepath, or an exemption if its paths are not those of files", name)
				}
			}
		}
	}
}
