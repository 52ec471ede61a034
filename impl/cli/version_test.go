package cli_test

import (
	"encoding/json"
	"runtime"
	"strings"
	"testing"

	"tribune/harness/lab"
	"tribune/impl/agent"
	"tribune/impl/api"
	"tribune/impl/cli"
)

func TestVersionFollowsProgramName(t *testing.T) {
	tribune := "Tribune v" + agent.Version + "\n"
	consul := "Consul v" + api.ConsulVersion + "\n"
	rest := "Protocol 2 spoken by default, understands 2 to 3 (agent will automatically use protocol >2 when " +
		"speaking to compatible agents)\nGo " + runtime.Version() + "\n"
	for _, c := range []struct{ program, want string }{
		{"tribune", tribune + consul + rest},
		{"/opt/bin/tribune-0.2", tribune + consul + rest},
		{"", tribune + consul + rest},
		{"consul", consul + tribune + rest},
		{"/usr/local/bin/consul", consul + tribune + rest},
		{`C:\Program Files\Consul.exe`, consul + tribune + rest},
		{"/opt/consul/bin/tribune", tribune + consul + rest},
	} {
		for _, line := range []string{"version", "--version", "-version", "-v"} {
			var out, stderr lab.Output
			status := cli.Run(cli.Env{Program: c.program, Stdout: &out, Stderr: &stderr}, strings.Fields(line))
			if status != 0 || out.String() != c.want || stderr.String() != "" {
				t.Errorf("%s %s: status %d\n%s%s\nwant 0 and\n%s",
					c.program, line, status, out.String(), stderr.String(), c.want)
			}
		}
	}
}

func TestVersionAsJSON(t *testing.T) {
	for program, want := range map[string]string{"tribune": agent.Version, "consul": api.ConsulVersion} {
		var out lab.Output
		status := cli.Run(cli.Env{Program: program, Stdout: &out, Stderr: &out}, []string{"version", "-format=json"})
		var got struct {
			Version string
			RPC     struct{ Default, Min, Max int }
		}
		if err := json.Unmarshal([]byte(out.String()), &got); err != nil || status != 0 || got.Version != want ||
			got.RPC.Max != 3 {
			t.Errorf("%s version -format=json = status %d, %v\n%s\nwant 0, and JSON with the version %s and RPC.Max 3",
				program, status, err, out.String(), want)
		}
	}
	var stderr lab.Output
	if status := cli.Run(cli.Env{Stdout: &stderr, Stderr: &stderr}, []string{"version",
		"-format=xml"}); status != 1 || !strings.Contains(stderr.String(), `"xml" is neither pretty nor json`) {
		t.Errorf("version -format=xml = status %d, %s; want 1 and the valid formats", status, stderr.String())
	}
}
