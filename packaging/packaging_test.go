// Package packaging holds the files to install Tribune: packages for Linux, Dockerfiles,
// manifests for Kubernetes and a file for launchd (docs/install.md). Its tests check the agent's flags in these files,
// the sample configuration, the install scripts and the monitoring rules.
package packaging

import (
	"flag"
	"os"
	"os/exec"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tribune/impl/config"
)

func TestAgentAcceptsPackagedFlags(t *testing.T) {
	flags := flag.NewFlagSet("agent", flag.ContinueOnError)
	config.Flags(flags)
	for file, pattern := range map[string]string{
		"linux/usr/lib/systemd/system/tribune.service": `agent -([\w-]+)`,
		"macos/tribune.plist":                          `<string>-([\w-]+)`,
		"kubernetes/tribune.yaml":                      `- -([\w-]+)`,
		"kubernetes/secure/tribune.yaml":               `- -([\w-]+)`,
		"container/entrypoint":                         `[" ]-([a-z][\w-]*)=["$]`,
		"container/Dockerfile":                         `"-([a-z][\w-]*)"`,
	} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		found := regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1)
		if len(found) == 0 {
			t.Errorf("%s: pattern %q matched no flags, want at least one", file, pattern)
		}
		for _, f := range found {
			if flags.Lookup(f[1]) == nil {
				t.Errorf("%s uses -%s, want only flags that config.Flags defines", file, f[1])
			}
		}
	}
}

func TestLaunchdJobCanLogAndFindPrograms(t *testing.T) {
	find := func(file, pattern string) string {
		text, err := os.ReadFile(file)
		match := regexp.MustCompile(pattern).FindSubmatch(text)
		if match == nil {
			t.Fatalf("%s: no match for %q (error: %v), want one", file, pattern, err)
		}
		return string(match[1])
	}
	value := func(key string) string { return find("macos/tribune.plist", `<key>`+key+`</key>\s*<string>(.*)<`) }
	owned := strings.Fields(find("../docs/install.md", `install -d -o `+value("UserName")+` (.*)`))
	for _, key := range []string{"StandardOutPath", "StandardErrorPath"} {
		if !slices.Contains(owned, path.Dir(value(key))) {
			t.Errorf("%s = %s, want it in a directory that docs/install.md gives to the user: %q", key, value(key), owned)
		}
	}
	if got := value("PATH"); !slices.Contains(strings.Split(got, ":"), "/usr/local/bin") {
		t.Errorf("PATH = %s, want /usr/local/bin in it", got)
	}
}

// On upgrade, package managers replace an unedited sample configuration. Changing the sample's settings
// would therefore reconfigure running clusters.
func TestSampleSettingsAreUnchanged(t *testing.T) {
	text, err := os.ReadFile("linux/etc/tribune.d/tribune.hcl")
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]any{"data_dir": "/var/lib/tribune", "server": true, "bootstrap_expect": 1}
	if got, err := config.Parse(text, false); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("Parse(tribune.hcl) = %v, %v, want %v", got, err, want)
	}
}

func TestInstallKeepsConfiguration(t *testing.T) {
	for existing, want := range map[string]string{
		"":                          "tribune.hcl\n",
		"etc/tribune.d/tribune.hcl": "tribune.hcl\n",
		"etc/tribune.d/local.hcl":   "local.hcl\n",
		"usr/bin/tribune":           "", // an upgrade of an agent that is configured by flags
	} {
		// The scripts run under a temporary root directory, and a stub of getent reports that the user exists.
		cmd := exec.Command("sh", "-ec", `
			getent() { :; }
			script() (eval "$(sed -E "s#/(etc|usr|run)/#$ROOT&#g" "scripts/$1")")
			mkdir -p "$ROOT/etc/tribune.d" "$ROOT/usr/bin"
			touch "$ROOT/$BEFORE"
			script preinstall
			touch "$ROOT/etc/tribune.d/tribune.hcl"
			script postinstall
			ls -A "$ROOT/etc/tribune.d"`)
		cmd.Env = append(os.Environ(), "ROOT="+t.TempDir(), "BEFORE="+existing)
		if got, err := cmd.CombinedOutput(); err != nil || string(got) != want {
			t.Errorf("configuration after an install over %q = %q, %v, want %q", existing, got, err, want)
		}
	}
}
