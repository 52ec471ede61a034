package testenv

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// Program skips a test unless a program is installed.
func Program(t testing.TB, name string) {
	t.Helper()
	if _, err := exec.LookPath(name); err != nil {
		t.Skipf("needs the program %s: %v", name, err)
	}
}

// OtherUser returns the ID of another user and group, to whom the test can give files. It skips the test if that is
// not permitted. Being root does not suffice: a container may drop the capability, or have only one user.
func OtherUser(t testing.TB) int {
	t.Helper()
	other := os.Geteuid() + 12345
	if err := os.Chown(t.TempDir(), other, other); err != nil {
		t.Skipf("needs the right to give files to another user: %v", err)
	}
	return other
}

// gVisorBuild is the build that every release of gVisor reports in /proc/version.
const gVisorBuild = "#1 SMP Sun Jan 10 15:06:54 PST 2016"

// RealLinux skips a test that relies on details of Linux if it runs in gVisor, which only imitates that kernel.
func RealLinux(t testing.TB) {
	t.Helper()
	version, err := os.ReadFile("/proc/version")
	if err == nil && strings.Contains(string(version), gVisorBuild) {
		t.Skip("needs a real Linux kernel, and this is gVisor")
	}
}
