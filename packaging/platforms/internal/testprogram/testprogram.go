// Package testprogram finds and runs the programs that the tests of other platforms need, such as emulators.
package testprogram

import (
	"os/exec"
	"testing"
)

// Require returns the path of a program. If the program is missing, the test fails and names its Debian package.
func Require(t *testing.T, name, debianPackage string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		t.Fatalf("%v: install Debian's package %s", err, debianPackage)
	}
	return path
}

// Output runs a command that must succeed, and returns what it printed.
func Output(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", cmd, err, out)
	}
	return string(out)
}
