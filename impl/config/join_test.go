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
