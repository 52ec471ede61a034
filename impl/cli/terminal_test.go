package cli_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"io/fs"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/fstest"

	"tribune/impl/cli"
)

// screen is a terminal that records what is written to it.
type screen struct{ bytes.Buffer }

func (*screen) Stat() (fs.FileInfo, error) {
	return fstest.MapFS{"tty": {Mode: fs.ModeDevice | fs.ModeCharDevice}}.Stat("tty")
}

// output returns all that a command prints, to a terminal or to a pipe. TEXT in the response stands for text, and
// BASE64 for its encoding.
func output(t *testing.T, line, response, text string, terminal bool) string {
	quoted, err := json.Marshal(text)
	if err != nil {
		t.Fatal(err)
	}
	response = strings.NewReplacer("TEXT", string(quoted), "RAW", text,
		"BASE64", base64.StdEncoding.EncodeToString([]byte(text))).Replace(response)
	server := httptest.NewServer(&fakeAgent{responses: []string{response}})
	defer server.Close()
	defer server.CloseClientConnections()
	t.Setenv("CONSUL_HTTP_ADDR", server.URL)
	var out screen
	env := cli.Env{Stdout: &out.Buffer, Stderr: &out.Buffer, Signals: noSignal, Stops: noStop}
	if terminal {
		env.Stdout, env.Stderr = &out, &out
	}
	cli.Run(env, strings.Fields(line))
	return out.String()
}

const hostile = "a\x1b[2J\r\u009b\u202e\nforged"

func hasControls(s string) bool { return strings.ContainsAny(s, "\x1b\r\u009b\u202e") }

func TestNamesCannotControlTerminalOrForgeLines(t *testing.T) {
	const (
		node  = `200 [{"ID":TEXT,"Node":TEXT,"Address":TEXT,"Datacenter":TEXT,"Meta":{TEXT:TEXT},"TaggedAddresses":{TEXT:TEXT}}]`
		links = `"Policies":[{"Name":TEXT}],"ServiceIdentities":[{"ServiceName":TEXT,"Datacenters":[TEXT]}]`
	)
	for _, c := range []struct{ line, response string }{
		{"catalog datacenters", `200 [TEXT]`},
		{"catalog nodes", node},
		{"catalog nodes -detailed", node},
		{"catalog services", `200 {TEXT:[]}`},
		{"catalog services -tags", `200 {TEXT:[TEXT]}`},
		{"members", `200 [{"Name":TEXT,"Tags":{"build":TEXT,"dc":TEXT,"vsn":TEXT}}]`},
		{"members -detailed", `200 [{"Name":TEXT,"Tags":{TEXT:TEXT}}]`},
		{"maint", `200 {"_node_maintenance":{"Node":TEXT,"Notes":TEXT},"_service_maintenance:a":{"ServiceID":TEXT,"Notes":TEXT}}`},
		{"acl token list", `200 [{"Description":TEXT,` + links + `}]`},
		{"acl token read -self", `200 {"Description":TEXT,` + links + `}`},
		{"acl role list", `200 [{"Name":TEXT,"Description":TEXT,` + links + `}]`},
		{"acl policy list", `200 [{"Name":TEXT,"Description":TEXT,"Datacenters":[TEXT]}]`},
		{"keyring -list", `200 [{"Datacenter":TEXT,"Messages":{TEXT:TEXT},"Keys":{TEXT:1}}]`},
		{"operator raft list-peers", `200 {"Servers":[{"Node":TEXT,"ID":TEXT}]}`},
		{"operator raft verify", `200 {"Servers":[{"Node":TEXT,"Status":"agrees","Reason":TEXT}]}`},
		{"operator autopilot state", `200 {"Leader":TEXT,"Voters":[TEXT],"Servers":{TEXT:{"Name":TEXT,"Version":TEXT}}}`},
	} {
		got := output(t, c.line, c.response, hostile, false)
		if hasControls(got) || strings.Contains(got, "\nforged") || !strings.Contains(got, `\nforged`) {
			t.Errorf("tribune %s printed %q, want the text with escapes", c.line, got)
		}
		const harmless = "käse\u00a0👩\u200d💻 \\n"
		if got := output(t, c.line, c.response, harmless, true); !strings.Contains(got, harmless) {
			t.Errorf("tribune %s printed %q, want it to contain %q", c.line, got, harmless)
		}
	}
}

func TestDataIsEscapedOnTerminal(t *testing.T) {
	const pair = `200 [{"Key":TEXT,"Value":"BASE64"}]`
	for _, c := range []struct {
		line, response string
		exactInPipe    bool
	}{
		{"kv get a", pair, true},
		{"kv get -detailed a", pair, true},
		{"kv get -recurse a", pair, true},
		{"kv get -keys a", `200 [TEXT]`, true},
		{"kv export", pair, false},
		{"acl token list -format=json", `200 [{"Description":TEXT}]`, false},
	} {
		if got := output(t, c.line, c.response, hostile, true); hasControls(got) || !strings.Contains(got, "forged") {
			t.Errorf("tribune %s printed %q on a terminal, want the text with escapes", c.line, got)
		}
		if got := output(t, c.line, c.response, hostile, false); c.exactInPipe && !strings.Contains(got, hostile) {
			t.Errorf("tribune %s printed %q to a pipe, want it to contain %q", c.line, got, hostile)
		}
	}
}

func TestRulesAndErrorsKeepOnlyTheirLineEnds(t *testing.T) {
	for line, response := range map[string]string{
		"acl policy read -id 11111111-2222-4333-8444-555555555555": `200 {"Rules":TEXT}`,
		"catalog nodes": `500 RAW`,
	} {
		const want = `a\x1b[2J\x0d\u009b\u202e` + "\nforged"
		if got := output(t, line, response, hostile, false); !strings.Contains(got, want) {
			t.Errorf("tribune %s printed %q, want it to contain %q", line, got, want)
		}
	}
}
