//go:build platforms

package vm

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"tribune/packaging/platforms/internal/testprogram"
)

const emulator = "qemu-system-aarch64"

// hangTimeout limits the life of the virtual machine, with a margin for emulation on a busy machine.
const hangTimeout = 30 * time.Minute

var (
	fingerprint = regexp.MustCompile(`fingerprint +[0-9a-f]+`)
	success     = regexp.MustCompile(`exit status 0\b`) // printed by testdata/init
)

func TestARM64Simulator(t *testing.T) {
	// A missing program is reported now, since the build takes minutes.
	testprogram.Require(t, "cpio", "cpio")
	testprogram.Require(t, emulator, "qemu-system-arm")

	root := t.TempDir() // of the virtual machine
	must(t, os.CopyFS(root, os.DirFS("testdata")))
	kernel, busybox := downloadSystem(t)
	must(t, os.Rename(busybox, filepath.Join(root, "busybox")))
	buildSimctl(t, filepath.Join(root, "simctl"))

	console := boot(t, kernel, root)
	t.Logf("the console printed:\n%s", console)

	const runs = 2
	if got := len(success.FindAllString(console, -1)); got != runs {
		t.Errorf("simctl run passed %d times, want %d", got, runs)
	}
	got := fingerprint.FindAllString(console, -1)
	if len(got) != runs || got[0] != got[1] {
		t.Errorf("simctl run printed %q, want the same fingerprint %d times", got, runs)
	}
}

// buildSimctl writes a simctl for arm64 that needs neither Go nor libraries.
func buildSimctl(t *testing.T, file string) {
	launcher := filepath.Join(t.TempDir(), "launcher")
	testprogram.Output(t, exec.Command("go", "build", "-buildvcs=false", "-o", launcher, "tribune/cmd/simctl"))
	build := exec.Command(launcher, "build", "-o", file)
	build.Env = append(os.Environ(), "GOARCH=arm64", "CGO_ENABLED=0")
	testprogram.Output(t, build)
}

// downloadSystem returns the files of Debian's kernel and BusyBox for arm64.
func downloadSystem(t *testing.T) (kernel, busybox string) {
	dir := t.TempDir()
	run := func(program string, args ...string) string {
		cmd := exec.Command(program, args...)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "LC_ALL=C")
		return testprogram.Output(t, cmd)
	}

	// With its own state, apt leaves the machine's lists of packages unchanged. The hooks of APT::Update are
	// cleared, since they act on the machine. For that, apt must read this file last, as it does with -c.
	must(t, os.MkdirAll(filepath.Join(dir, "lists", "partial"), 0o755))
	settings := `APT { Architecture "arm64"; Architectures "arm64"; };
		Dir { State "` + dir + `"; State::status "/dev/null"; Cache "` + dir + `"; };
		#clear APT::Update;`
	must(t, os.WriteFile(filepath.Join(dir, "apt.conf"), []byte(settings), 0o644))
	run("apt-get", "-c", "apt.conf", "update")

	// This package only depends on the one with the current kernel.
	const metapackage = "linux-image-cloud-arm64"
	dependencies := run("apt-cache", "-c", "apt.conf", "depends", metapackage)
	current := regexp.MustCompile(`Depends: (linux-image-\S+)`).FindStringSubmatch(dependencies)
	if current == nil {
		t.Fatalf("apt-cache depends %s = %q, want a kernel; this test needs Debian", metapackage, dependencies)
	}

	unpack := func(name, pattern string) string {
		run("apt-get", "-c", "apt.conf", "download", name)
		run("dpkg-deb", "--extract", findFile(t, dir, "*/"+name+"_*.deb"), name)
		return findFile(t, filepath.Join(dir, name), pattern)
	}
	return unpack(current[1], "*/boot/vmlinuz-*"), unpack("busybox-static", "*/bin/busybox")
}

// findFile returns the first regular file within dir whose path matches the pattern.
func findFile(t *testing.T, dir, pattern string) string {
	found := testprogram.Output(t, exec.Command("find", dir, "-type", "f", "-path", pattern, "-print", "-quit"))
	if found == "" {
		t.Fatalf("found no file %s in %s", pattern, dir)
	}
	return strings.TrimSpace(found)
}

// boot runs a virtual machine without a network until it powers off, and returns the text of its console.
// The machine has the files of the directory root, which must have no subdirectories.
func boot(t *testing.T, kernel, root string) string {
	files, err := os.ReadDir(root)
	must(t, err)
	var names bytes.Buffer
	for _, file := range files {
		names.WriteString(file.Name() + "\n")
	}
	initrd := filepath.Join(t.TempDir(), "initrd")
	archive := exec.Command("cpio", "--create", "--format=newc", "--file="+initrd)
	archive.Dir = root
	archive.Stdin = &names
	testprogram.Output(t, archive)

	ctx, cancel := context.WithTimeout(t.Context(), hangTimeout)
	defer cancel()
	return testprogram.Output(t, exec.CommandContext(ctx, emulator,
		"-machine", "virt",
		"-cpu", "neoverse-n1",
		"-m", "3G",
		"-nic", "none",
		"-display", "none",
		"-serial", "stdio",
		"-no-reboot", // with panic=-1, a panic of the kernel ends QEMU
		"-kernel", kernel,
		"-initrd", initrd,
		"-append", "console=ttyAMA0 quiet panic=-1 rdinit=/busybox -- sh /init"))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
