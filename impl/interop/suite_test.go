//go:build interop

package interop

import (
	"bufio"
	"bytes"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// suiteList names the tests of the official client that are not expected to pass, each
// with the reason.
//
//go:embed suite.txt
var suiteList string

// clientModule is the official client; its module includes the tests.
const clientModule = "github.com/hashicorp/consul/api"

// TestSuiteOfOfficialClient runs the client's own tests, unmodified, against the agent, which is
// put on the PATH as "consul". Each must pass unless suite.txt lists it with a reason; a listed test is either
// skipped or must not pass.
func TestSuiteOfOfficialClient(t *testing.T) {
	dir := t.TempDir()
	source := filepath.Join(dir, "api")
	output(t, ".", "go", "mod", "download", clientModule)
	must(t, os.CopyFS(source,
		os.DirFS(strings.TrimSpace(output(t, ".", "go", "list", "-m", "-f", "{{.Dir}}", clientModule)))))
	must(t, os.Symlink(tribune, filepath.Join(dir, "consul")))
	program := filepath.Join(dir, "api.test")
	output(t, source, "go", "test", "-c", "-o", program, ".")
	t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))

	exceptions := readExceptions(t)
	all := strings.Fields(output(t, source, program, "-test.list", "."))
	pending := slices.DeleteFunc(slices.Clone(all), func(name string) bool { return exceptions[name].skip })
	passed, failed := 0, 0
	retried := map[string]bool{} // tests that failed once
	for len(pending) > 0 {
		results := runClientTests(t, program, source, pending)
		if len(results) == 0 {
			t.Fatalf("running the client's tests %q gave no results, want at least one", pending)
		}
		for name, pass := range results {
			if !pass && exceptions[name].reason == "" && !retried[name] {
				// Some tests register an agent's services directly in the catalog, and fail if anti-entropy
				// runs at that moment.
				retried[name] = true
				delete(results, name)
				continue
			}
			switch reason := exceptions[name].reason; {
			case pass && reason != "":
				t.Errorf("%s passes: remove it from suite.txt, where its reason is %q", name, reason)
			case !pass && reason == "":
				t.Errorf("the client's test %s did not pass in two runs, want it to pass or be in suite.txt", name)
			}
			if pass {
				passed++
			} else {
				failed++
			}
		}
		pending = slices.DeleteFunc(pending, func(name string) bool { _, done := results[name]; return done })
	}
	t.Logf("%d tests of the official client pass, %d fail or skip themselves, %d are not run", passed, failed,
		len(all)-passed-failed)
}

// exception is the reason why a test is not expected to pass.
type exception struct {
	reason string
	skip   bool // the test is not even run
}

// readExceptions reads suite.txt: names of tests under headings "# REASON". Tests under a heading that
// ends in ":" are not run.
func readExceptions(t *testing.T) map[string]exception {
	t.Helper()
	exceptions := map[string]exception{}
	var current exception
	for line := range strings.Lines(suiteList) {
		line = strings.TrimSpace(line)
		if heading, ok := strings.CutPrefix(line, "# "); ok {
			current.reason, current.skip = strings.CutSuffix(heading, ":")
			continue
		}
		for _, name := range strings.Fields(line) {
			if _, duplicate := exceptions[name]; duplicate {
				t.Errorf("suite.txt lists %s twice, want once", name)
			}
			exceptions[name] = current
		}
	}
	return exceptions
}

var resultLine = regexp.MustCompile(`^--- (PASS|FAIL|SKIP): (\w+) `)

// runClientTests runs tests and reports for each whether it passed. After a panic some tests have no
// result.
func runClientTests(t *testing.T, program, dir string, names []string) map[string]bool {
	t.Helper()
	command := exec.Command(program, "-test.v", "-test.parallel", "2", "-test.timeout", "20m", "-test.run",
		"^("+strings.Join(names, "|")+")$")
	command.Dir = dir
	out, err := command.CombinedOutput()
	results := map[string]bool{}
	running := ""
	lines := bufio.NewScanner(bytes.NewReader(out))
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		if match := resultLine.FindStringSubmatch(lines.Text()); match != nil {
			results[match[2]] = match[1] == "PASS"
		}
		if i := strings.Index(lines.Text(), clientModule+".Test"); i >= 0 && running == "" {
			running, _, _ = strings.Cut(lines.Text()[i+len(clientModule)+1:], "(")
		}
	}
	if _, done := results[running]; err != nil && running != "" && !done {
		results[running] = false // this test crashed the process
	}
	for name, ok := range results {
		if !ok {
			t.Log(fmt.Sprintf("%s:\n", name) + excerpt(string(out), name))
		}
	}
	return results
}

// excerpt returns up to 12 lines of a test's own messages, without its server's output.
func excerpt(out, name string) string {
	var lines []string
	inTest := false
	for line := range strings.Lines(out) {
		if rest, ok := strings.CutPrefix(line, "=== "); ok {
			inTest = strings.HasSuffix(strings.TrimSpace(rest), " "+name)
			continue
		}
		if inTest && (strings.Contains(line, "_test.go:") || strings.Contains(line, "Error")) &&
			!strings.Contains(line, "server.go") {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines[:min(len(lines), 12)], "")
}

// output runs a program in a directory and returns its standard output. The program must succeed.
func output(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	command := exec.Command(program, args...)
	command.Dir = dir
	out, err := command.Output()
	if err != nil {
		detail := ""
		if exit, ok := err.(*exec.ExitError); ok {
			detail = string(exit.Stderr)
		}
		t.Fatalf("%s %s: %v\n%s", program, strings.Join(args, " "), err, detail)
	}
	return string(out)
}
