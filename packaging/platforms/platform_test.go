//go:build platforms

package platforms

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"tribune/packaging/platforms/internal/testprogram"
	"tribune/sim/detrt/overlay"
)

// A platform is a build of the agent, and the means to run it on this machine.
type platform struct {
	goos, goarch string
	binary       string
	emulator     []string // precedes each command
	env          []string // besides PATH
	shell        []string // precedes a line for the shell
}

// cheapBuild shortens the compilation, which takes longer than the tests.
const cheapBuild = "-gcflags=all=-l -dwarf=false"

// native returns the platform of this machine.
func native(t *testing.T) *platform {
	p := &platform{goos: runtime.GOOS, goarch: runtime.GOARCH, shell: []string{"sh", "-c"}}
	p.build(t, "tribune") // with the default flags, whose results are in Go's cache
	return p
}

// qemu returns Linux on arm64. The programs that the agent starts are those of this machine.
func qemu(t *testing.T) *platform {
	p := &platform{goos: "linux", goarch: "arm64", shell: []string{"sh", "-c"},
		emulator: []string{testprogram.Require(t, "qemu-aarch64-static", "qemu-user-static")}}
	p.build(t, "tribune", cheapBuild)
	return p
}

// serviceMark, as the last argument, tells the patched agent that it runs as a service.
const serviceMark = "-node-meta=service:true"

// winePatches let the agent run on Wine 8. No released build has them.
var winePatches = []overlay.Patch{{
	Name: "random-library",
	Why:  "Wine lacks bcryptprimitives.dll.",
	File: "runtime/os_windows.go",
	Old:  "{'b', 'c', 'r', 'y', 'p', 't', 'p', 'r', 'i', 'm', 'i', 't', 'i', 'v', 'e', 's', '.', 'd', 'l', 'l', 0}",
	New:  "{'a','d','v','a','p','i','3','2','.','d','l','l',0}",
}, {
	Name: "random-runtime",
	Why:  "RtlGenRandom, which advapi32.dll exports under this name, does the same as ProcessPrng.",
	File: "runtime/os_windows.go",
	Old:  `"ProcessPrng`,
	New:  `"SystemFunction036`,
}, {
	Name: "random-crypto",
	Why:  "Package crypto/rand calls ProcessPrng too.",
	File: "internal/syscall/windows/zsyscall_windows.go",
	Old:  `modbcryptprimitives.NewProc("ProcessPrng")`,
	New:  `modadvapi32.NewProc("SystemFunction036")`,
}, {
	Name: "udp-netreset",
	Why:  "Wine refuses this option, so no UDP socket would open.",
	File: "net/fd_windows.go",
	Old:  "err = syscall.WSAIoctl(fd.pfd.Sysfd, windows.SIO_UDP_NETRESET",
	New:  "_ = syscall.WSAIoctl(fd.pfd.Sysfd, windows.SIO_UDP_NETRESET",
}, {
	Name: "remove-all",
	Why:  "Wine cannot delete with POSIX semantics, and says so with a status that os.RemoveAll does not expect.",
	File: "internal/syscall/windows/at_windows.go",
	Old:  "var TestDeleteatFallback bool",
	New:  "var TestDeleteatFallback = true",
}, {
	Name: "service",
	Why:  "svc.IsWindowsService does not recognize Wine's service manager.",
	File: "tribune/cmd/tribune/service_windows.go",
	Old:  "!isService",
	New:  `!isService && args[len(args)-1] != "` + serviceMark + `"`,
}}

// wine returns Windows on amd64. Wine's server runs until the PID namespace ends.
func wine(t *testing.T) *platform {
	loader := testprogram.Require(t, "/usr/lib/wine/wine64", "wine64")
	server := testprogram.Require(t, "/usr/lib/wine/wineserver64", "wine64")
	home, err := os.MkdirTemp("", "wine-") // not t.TempDir, since the server outlives the test
	must(t, err)
	// A process cannot start if its heap happens to cover the fixed address of Windows' shared user data.
	emulator := []string{"setarch", "--addr-no-randomize", loader}
	p := &platform{goos: "windows", goarch: "amd64", shell: []string{"cmd", "/C"}, emulator: emulator,
		env: []string{
			"HOME=" + home, "TMPDIR=" + home, "WINEPREFIX=" + home, "WINELOADER=" + loader, "WINESERVER=" + server,
			"WINEDEBUG=-all", "WINEDLLOVERRIDES=mscoree,mshtml,winemenubuilder.exe=", // no downloads, no desktop
		}}

	goroot := strings.TrimSpace(testprogram.Output(t, exec.Command("go", "env", "GOROOT")))
	module, err := filepath.Abs("../..")
	must(t, err)
	roots := overlay.Roots{GoVersion: runtime.Version(), GOROOT: goroot, Module: "tribune", Dir: module}
	patched, err := overlay.Write(t.TempDir(), roots, winePatches)
	must(t, err)
	p.build(t, "tribune.exe", cheapBuild, "-overlay="+patched.Overlay)

	// These leave processes behind, which would hold a pipe for their output open.
	log, err := os.Create(filepath.Join(home, "log"))
	must(t, err)
	defer log.Close()
	for _, cmd := range []*exec.Cmd{exec.Command(server, "--persistent"), p.command(t.Context(), "cmd", "/C", "exit")} {
		cmd.Env, cmd.Stderr = p.env, log
		if err := cmd.Run(); err != nil {
			text, _ := os.ReadFile(log.Name())
			t.Fatalf("%v: %v\n%s", cmd, err, text)
		}
	}
	host := filepath.Join(home, "dosdevices/unc/host")
	must(t, os.MkdirAll(host, 0o700))
	must(t, os.Symlink("/", filepath.Join(host, "share"))) // \\host\share is the root directory, like Z:
	return p
}

func (p *platform) build(t *testing.T, name string, flags ...string) {
	t.Helper()
	p.binary = filepath.Join(t.TempDir(), name)
	cmd := exec.Command("go", "build", "-buildvcs=false", "-ldflags=-s", "-o", p.binary)
	cmd.Args = append(append(cmd.Args, flags...), "tribune/cmd/tribune")
	cmd.Env = append(os.Environ(), "GOOS="+p.goos, "GOARCH="+p.goarch)
	testprogram.Output(t, cmd)
}

// command returns the command to run a program of the platform.
func (p *platform) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	args = slices.Concat(p.emulator, []string{program}, args)
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH")}, p.env...)
	return cmd
}

// path returns the platform's name for an absolute path of this machine.
func (p *platform) path(name string) string {
	if p.goos == "windows" {
		return "Z:" + strings.ReplaceAll(name, "/", `\`)
	}
	return name
}

// variable returns the shell's expression for an environment variable.
func (p *platform) variable(name string) string {
	if p.goos == "windows" {
		return "%" + name + "%"
	}
	return "$" + name
}
