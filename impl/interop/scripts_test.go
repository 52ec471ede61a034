//go:build interop

package interop

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// runScript runs a client script, which must exit successfully and print "all done" last.
func runScript(t *testing.T, command *exec.Cmd) {
	t.Helper()
	if out, err := command.CombinedOutput(); err != nil || !strings.HasSuffix(string(out), "all done\n") {
		t.Errorf("%v: error = %v, want success and a last line \"all done\"; output:\n%s", command, err, out)
	}
}

func TestPythonClient(t *testing.T) {
	const python = "/usr/bin/python3" // Debian's, which finds its packages
	if err := exec.Command(python, "-c", "import consul").Run(); err != nil {
		t.Skip("python3-consul is not installed: apt-get install python3-consul, or run `make interop` as root in " +
			"a container")
	}
	c := startCluster(t, "", "")
	runScript(t, exec.Command(python, "clients/client.py", fmt.Sprint(c.client.http)))
}

// nodePackage is the JavaScript client; the test installs it.
const nodePackage = "consul@2.0.1"

func TestJavaScriptClient(t *testing.T) {
	npm := requireProgram(t, "npm", "npm")
	dir := t.TempDir()
	if out, err := exec.Command(npm, "install", "--no-audit", "--no-fund", "--prefix", dir,
		nodePackage).CombinedOutput(); err != nil {
		t.Skipf("cannot install %s: %v\n%s", nodePackage, err, out)
	}
	text, err := os.ReadFile("clients/client.js")
	must(t, err)
	file := filepath.Join(dir, "client.js") // beside the packages that it requires
	must(t, os.WriteFile(file, text, 0o600))
	c := startCluster(t, "", "")
	runScript(t, exec.Command(requireProgram(t, "node", "nodejs"), file, fmt.Sprint(c.client.http)))
}
