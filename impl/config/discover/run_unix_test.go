//go:build unix

package discover_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// install makes a shell script the program discover, and returns its directory.
func install(t *testing.T, script string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "discover"), []byte("#!/bin/sh\n"+script), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
	return dir
}

func TestArguments(t *testing.T) {
	dir := install(t, `printf '%s|' "$@" >"$0.args"; echo 127.0.0.1`)
	for entry, want := range map[string]string{
		`provider=aws  tag_value="a \"b\" $HOME"`: `addrs|provider=aws  tag_value="a \"b\" $HOME"|`,
		`exec=discover  "a b" $HOME;x exec=y`:     `"a|b"|$HOME;x|exec=y|`,
	} {
		_, err := parse(t, entry).Addresses(t.Context())
		if got, _ := os.ReadFile(filepath.Join(dir, "discover.args")); err != nil || string(got) != want {
			t.Errorf("Addresses() of %q = %v with the arguments %s, want %s", entry, err, got, want)
		}
	}
}

func TestAddresses(t *testing.T) {
	for script, want := range map[string][]string{
		`echo 'Registered providers: [aws]' >&2; echo 127.0.0.1 127.0.0.2`: {"127.0.0.1", "127.0.0.2"},
		`printf '"127.0.0.2"\r\n\t127.0.0.1:9301\n127.0.0.2'`:              {"127.0.0.2", "127.0.0.1:9301"},
		`echo ::1 'fe80::1%lo' '[::1]:9301' '[::2]' s1.example.:9301`:      {"::1", "fe80::1%lo", "[::1]:9301", "[::2]", "s1.example.:9301"},
		`yes | head -c 2000000 >&2; echo 127.0.0.1`:                        {"127.0.0.1"},
	} {
		install(t, script)
		if got, err := parse(t, "provider=aws").Addresses(t.Context()); err != nil || !slices.Equal(got, want) {
			t.Errorf("Addresses() with the program %q = %q, %v; want %q", script, got, err, want)
		}
	}
}

func TestFailures(t *testing.T) {
	const (
		provider = `provider=aws region=eu key="s3cret/a+b \"s3cret" n=1`
		command  = "exec=discover -q --token=s3cret-1 https://user:s3cret-2@host region=eu s3cret-1s3cret"
	)
	t.Setenv("CLOUD_API_TOKEN", "s3cret-of-the-environment")
	for _, c := range []struct{ entry, script, want string }{
		{provider, `echo`, "provider=aws region=eu key=<hidden> n=<hidden>: found no address"},
		{provider, `echo 127.0.0.1; exit 3`, ": exit status 3"},
		{provider, `kill -9 $$`, ": signal: killed"},
		{provider, `echo 127.0.0.2 and more`, `not a list of IP addresses or HOST:PORT: "127.0.0.2 and more"`},
		{provider, `exec yes 127.0.0.1`, "the output is longer than 64 KiB"},
		{provider, `printf '[DEBUG] noise\nstatus 401\nin eu\033\n' >&2; exit 1`, `exit status 1: "status 401 in eu\x1b"`},
		{provider, `seq 10000 >&2; exit 1`, ` 9999 10000"`},
		{provider, `echo "$2" >&2; exit 1`, `"provider=aws region=eu key=\"<hidden>\" n=<hidden>"`},
		{provider, `echo 'bad: s3cret/a+b "s3cret'`, `"bad: <hidden>"`},
		{provider, `echo 'GET /?k=s3cret%2Fa%2Bb+%22s3cret' >&2; exit 1`, `"GET /?k=<hidden>"`},
		{provider, `echo "with $CLOUD_API_TOKEN" >&2; exit 1`, `"with <hidden>"`},
		{provider, `yes "$2" | head -c 2000000 >&2; exit 1`, ": exit status 1"},
		{command, `echo "$@" >&2; exit 1`, `"<hidden> <hidden> <hidden> region=eu <hidden>"`},
		{command, `echo "s3cret-1, s3cret-2" >&2; exit 1`, `"<hidden>, <hidden>"`},
	} {
		install(t, c.script)
		got, err := parse(t, c.entry).Addresses(t.Context())
		if err == nil || !strings.HasSuffix(err.Error(), c.want) || strings.Contains(err.Error(), "s3") ||
			len(err.Error()) > 1200 {
			t.Errorf("Addresses() with the program %q = %q, %.2000v; want a short error without secrets that ends in %s",
				c.script, got, err, c.want)
		}
	}
}

func TestCheckDoesNotRunTheProgram(t *testing.T) {
	dir := install(t, `: >"$0.ran"`)
	for entry, usable := range map[string]bool{"provider=aws": true, "exec=discover": true, "provider=k8s": false} {
		if err := parse(t, entry).Check(); (err == nil) != usable {
			t.Errorf("Check() of %q = %v, want success: %t", entry, err, usable)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, "discover.ran")); err == nil {
		t.Error("Check() ran the program")
	}
}
