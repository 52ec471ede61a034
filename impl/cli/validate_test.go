package cli_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tribune/impl/cli"
)

func TestValidate(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		name = filepath.Join(dir, name)
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	good := write("good.hcl", "data_dir = \"/d\"\nservice { name = \"web\"\n check { tcp = \"x:1\"\n"+
		" interval = \"1s\" } }")
	noInterval := write("no-interval.json",
		`{"data_dir": "/d", "services": [{"name": "web", "check": {"http": "http://x"}}]}`)
	for _, c := range []struct {
		args   string
		status int
		out    string
	}{
		{good, 0, "Configuration is valid!\n"},
		{"-quiet " + good, 0, ""},
		{noInterval, 1, `Error! config validation failed: service "web": Invalid check: Interval must be > 0`},
		{write("unknown-key.hcl", "bogus = 1"), 1, `unknown-key.hcl: line 1: unknown key "bogus"`},
		{good + " " + write("id.hcl", `check { id = "c", ttl = "1s", service_id = "web" }`), 0, "is valid"},
		{good + " " + write("shared.hcl", `check { id = "service:web", ttl = "1s" }`), 0,
			`Warning: the service "web" and the node share the check ID "service:web"`},
		{good + " " + write("anonymous.hcl", `check { ttl = "1s" }`), 1, "neither a name nor an id"},
		{good + " " + write("orphan.hcl", `check { id = "c", ttl = "1s", service_id = "db" }`), 1,
			`check "c": ServiceID "db" does not exist`},
		{"", 1, "must specify at least one config file or directory"},
		{filepath.Join(dir, "missing"), 1, "no such file"},
	} {
		var out bytes.Buffer
		status := cli.Run(cli.Env{Stdout: &out, Stderr: &out}, append([]string{"validate"},
			strings.Fields(c.args)...))
		if status != c.status || !strings.Contains(out.String(), c.out) || c.out == "" && out.Len() > 0 {
			t.Errorf("tribune validate %s: status %d, output %q; want %d and output with %q (if empty: no output)",
				c.args, status, out.String(), c.status, c.out)
		}
	}
}
