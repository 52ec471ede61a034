package config_test

import (
	"slices"
	"strings"
	"testing"
)

func TestJoinEntriesThatNameAProgram(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	const cloud, command = "provider=aws key=s3cret", "exec=inspect -f {{.Address}}"
	c, err := load(t, "-server", "-data-dir", "/d", "-retry-join", cloud, "-join", command,
		"-retry-join-wan", cloud, "-hcl", `retry_join_wan = ["provider=gce s3cret", "10.0.0.1"]`)
	if err == nil {
		err = c.Expand()
	}
	if err != nil {
		t.Fatal(err)
	}
	if lan, wan := c.Join.Retry, c.WAN.Join.Retry; !slices.Equal(lan, []string{cloud, command}) ||
		!slices.Equal(wan, []string{cloud, "10.0.0.1"}) {
		t.Errorf("after Expand(), retry_join = %q and retry_join_wan = %q; want the valid entries unchanged", lan, wan)
	}
	warnings := strings.Join(c.Warnings, "\n")
	for _, want := range []string{
		"retry_join: provider=aws key=<hidden>: cloud auto-join needs", "go install",
		`retry_join: exec=inspect <hidden>: exec: "inspect"`,
		"retry_join_wan: provider=aws key=<hidden>: cloud auto-join needs",
		"retry_join_wan: skipping an entry: expected KEY=VALUE after provider=gce",
	} {
		if !strings.Contains(warnings, want) || strings.Contains(warnings, "s3cret") {
			t.Errorf("Warnings = %q, want %q and no secret", c.Warnings, want)
		}
	}
}

func TestErrorsInJoinEntriesShowNoSecrets(t *testing.T) {
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"-retry-join", "a", "-retry-join", "provider=aws key=s3cret=="}, "retry_join: entry 2: expected KEY=VALUE"},
		{[]string{"-hcl", `start_join = ["exec="]`}, "retry_join: entry 1: exec= needs a program"},
		{[]string{"-retry-join", "provider=aws", "key=s3cret"}, `unexpected argument "key=..."`},
		{[]string{"-hcl", `retry_join = "provider=aws key=s3cret"`}, "retry_join: the value has the wrong type"},
		{[]string{"-hcl", `retry_join_wan = [["exec=servers s3cret"]]`}, "retry_join_wan: the value has the wrong type"},
		{[]string{"-hcl", `retry_join "key=s3cret provider=aws"`}, "<hidden>"},
		{[]string{"-hcl", `retry_join "exec=servers \"a\" s3cret"`}, "<hidden>"},
	} {
		_, err := load(t, append([]string{"-data-dir", "/d"}, c.args...)...)
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("Load(%q) = %v, want an error with %q and without the secret", c.args, err, c.want)
		}
	}
}

func TestWarningOfLoopbackAddress(t *testing.T) {
	for _, c := range []struct{ args, want string }{ // want is the key that the warning names
		{"-bind 127.0.0.1 -retry-join 10.0.0.1", "bind_addr"},
		{"-bind [::1] -retry-join 127.0.0.2 -retry-join server.test:8301", "bind_addr"},
		{"-bind 127.0.0.1 -advertise 10.0.0.2 -join [2001:db8::1]:8301", "bind_addr"},
		{"-bind 127.0.0.1 -retry-join provider=aws", "bind_addr"},
		{`-bind {{"127.0.0.1"}} -retry-join 10.0.0.1`, "bind_addr"},
		{"-bind 127.0.0.1 -serf-lan-bind 10.0.0.2 -server -retry-join 10.0.0.1", "bind_addr"},
		{"-serf-lan-bind 127.0.0.1 -retry-join 10.0.0.1", "serf_lan"},

		{"-bind 127.0.0.1", ""},
		{"-retry-join 10.0.0.1", ""},
		{"-bind 127.0.0.1 -serf-lan-bind 10.0.0.2 -retry-join 10.0.0.1", ""},
		{"-bind 127.0.0.1 -retry-join 127.0.0.2:8301 -retry-join localhost:9301 -retry-join ::1 -retry-join [::1]", ""},
		{`-bind 127.0.0.1 -retry-join {{"10.0.0.2"}}`, ""},
	} {
		settings, err := load(t, strings.Fields("-data-dir /d "+c.args)...)
		if err == nil {
			err = settings.Expand()
		}
		if err != nil {
			t.Fatalf("load %s: %v", c.args, err)
		}
		got := ""
		for _, warning := range settings.Warnings {
			if strings.Contains(warning, "is a loopback address") {
				got, _, _ = strings.Cut(warning, ":")
			}
		}
		if got != c.want {
			t.Errorf("with %s, the warning of a loopback address names %q, want %q; Warnings = %q", c.args, got, c.want, settings.Warnings)
		}
	}
}
