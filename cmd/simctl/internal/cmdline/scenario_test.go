package cmdline

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestReadScenario checks each location of a scenario, in increasing order of precedence.
func TestReadScenario(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.MkdirAll(filepath.Join("elsewhere", "partition.yaml"), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, file string
	}{
		{"partition", "partition.yaml"},
		{"partition.yaml", "partition.yaml"},
		{"scenarios/partition.yaml", "partition.yaml"},
		{"./partition.yaml", ""},
		{"elsewhere/partition.yaml", ""},
		{"partition.yml", ""},
		{"", ""},
	} {
		file, text, err := readScenario(c.name)
		if file != c.file || (err == nil) != (c.file != "") ||
			c.file != "" && !strings.Contains(string(text), "kind: partition") {
			t.Errorf(`readScenario(%q) = %q, %q, %v; want the file %q with "kind: partition" (no file: an error)`,
				c.name, file, text, err, c.file)
		}
	}
	for _, local := range []string{"scenarios/partition.yaml", "partition.yaml", "partition"} {
		if err := os.MkdirAll(filepath.Dir(local), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(local, []byte(local), 0o644); err != nil {
			t.Fatal(err)
		}
		if file, text, err := readScenario("partition"); file != local || string(text) != local || err != nil {
			t.Errorf("readScenario(partition) = %q, %q, %v; want the file %s", file, text, err, local)
		}
	}
}
