package lab_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"tribune/harness/lab"
)

// environmentCase names the case that a child process of TestShellVariables runs.
const environmentCase = "LAB_ENVIRONMENT"

// ownProxy is a variable that TestMain sets before it calls lab.Main.
const ownProxy, ownProxyValue = "all_proxy", "socks5://set-by-main:1080"

func wantVariable(t *testing.T, when, name, want string) {
	t.Helper()
	if got := os.Getenv(name); got != want {
		t.Errorf("%s, Getenv(%q) = %q, want %q", when, name, got, want)
	}
}

// environmentTests run in a shell that has the variables of TestShellVariables.
func environmentTests() map[string]func(*testing.T) {
	return map[string]func(*testing.T){
		"hidden in the lab": func(t *testing.T) {
			lab.Test(t, func(t *testing.T, _ *lab.Lab) {
				for _, name := range []string{"TMPDIR", "GOTMPDIR", "HTTP_PROXY", "https_proxy", "NO_PROXY"} {
					wantVariable(t, "in the lab", name, "")
				}
				wantVariable(t, "in the lab", "CONSUL_HTTP_ADDR", "agent:8500")
				t.TempDir() // fails the test if the directory is the real machine's
			})
		},
		"kept outside the lab": func(t *testing.T) {
			wantVariable(t, "before the lab", "HTTP_PROXY", "gateway:3128")
			lab.Test(t, func(*testing.T, *lab.Lab) {})
			wantVariable(t, "after the lab", "HTTP_PROXY", "gateway:3128")
		},
		"set by the test": func(t *testing.T) {
			t.Setenv("HTTP_PROXY", "own:3128")
			lab.Test(t, func(t *testing.T, _ *lab.Lab) {
				wantVariable(t, "after t.Setenv", "HTTP_PROXY", "own:3128")
				wantVariable(t, "after t.Setenv", "NO_PROXY", "")
				wantVariable(t, "after TestMain", ownProxy, ownProxyValue)
			})
		},
		"proxy on a machine of the lab": func(t *testing.T) {
			lab.Test(t, func(t *testing.T, l *lab.Lab) {
				l.Machine("server", "10.0.0.1")
				wantVariable(t, "with another machine", "HTTP_PROXY", "")
				l.Machine("gateway", "10.0.0.2")
				wantVariable(t, "with the proxy's machine", "HTTP_PROXY", "gateway:3128")
				wantVariable(t, "with the proxy's machine", "NO_PROXY", "server")
				wantVariable(t, "with the proxy's machine", "TMPDIR", "")
			})
		},
	}
}

func TestShellVariables(t *testing.T) {
	if name := os.Getenv(environmentCase); name != "" {
		environmentTests()[name](t)
		return
	}
	shell := append(os.Environ(),
		"TMPDIR="+t.TempDir(), "GOTMPDIR="+t.TempDir(),
		"HTTP_PROXY=gateway:3128", "https_proxy=http://gateway:3128", "NO_PROXY=server",
		"CONSUL_HTTP_ADDR=agent:8500")
	for name := range environmentTests() {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^TestShellVariables$")
		cmd.Env = append(shell, environmentCase+"="+name)
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "PASS: TestShellVariables/lab") {
			t.Errorf("case %q: error = %v, want a lab that passes; output:\n%s", name, err, out)
		}
	}
}
