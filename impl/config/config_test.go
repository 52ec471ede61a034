package config_test

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"

	"tribune/harness/lab"
	"tribune/impl/api"
	"tribune/impl/config"
)

func TestMain(m *testing.M) { lab.Main(m) }

func load(t *testing.T, args ...string) (*config.Config, error) {
	t.Helper()
	return config.Load(args)
}

func tempFile(t *testing.T, name, text string) string {
	t.Helper()
	name = filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestSourcePrecedence(t *testing.T) {
	hcl := tempFile(t, "a.hcl", "node_name = \"from-file\"\nserver = true\nports { http = 1234, server = 2345 }\n"+
		"retry_join = [\"a\"]\nretry_interval = \"5s\"\n")
	json := tempFile(t, "b.json",
		`{"data_dir": "/d", "ports": {"http": 4321}, "retry_join": ["b"], "performance": {"raft_multiplier": 2}}`)
	c, err := load(t, "-node", "from-flag", "-config-file", hcl, "-config-file", json, "-retry-join", "c",
		"-bootstrap-expect", "3")
	if err != nil {
		t.Fatal(err)
	}
	if c.NodeName != "from-flag" || !c.Server || c.Ports.HTTP != 4321 || c.Ports.Server != 2345 ||
		c.Ports.SerfLAN != 8301 ||
		c.DataDir != "/d" || c.Raft.Multiplier != 2 || c.Join.Interval != 5*time.Second || c.BootstrapExpect != 3 {
		t.Errorf("load() = %+v, want each setting from the source with the highest precedence", c)
	}
	if got := strings.Join(c.Join.Retry, ","); got != "c,a,b" {
		t.Errorf("Join.Retry = %s, want c,a,b: the flags first, then the files", got)
	}
}

func TestDefinitionsAccumulate(t *testing.T) {
	hcl := tempFile(t, "a.hcl", "service { name = \"web\" \n port = 80 }\nservice { name = \"db\" }\n"+
		"node_meta { rack = \"r1\" }\n")
	json := tempFile(t, "b.json",
		`{"services": [{"name": "mail"}], "check": {"name": "disk", "args": ["df"], "interval": "1m"}, `+
			`"node_meta": {"room": "7"}}`)
	c, err := load(t, "-data-dir", "/d", "-config-file", hcl, "-config-file", json, "-node-meta", "rack:r2")
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, s := range c.Services {
		names = append(names, s.Name)
	}
	if got := strings.Join(names, " "); got != "web db mail" || len(c.Checks) != 1 || c.Checks[0].Interval != time.Minute {
		t.Errorf("services = %s, checks = %+v; want web db mail, and one check with interval 1m", got, c.Checks)
	}
	if c.NodeMeta["rack"] != "r2" || c.NodeMeta["room"] != "7" {
		t.Errorf("NodeMeta = %v, want rack r2 and room 7", c.NodeMeta)
	}
}

func TestDNSSettings(t *testing.T) {
	hcl := tempFile(t, "a.hcl", `ports { dns = 53 }
domain = "example."
recursors = ["10.0.0.1", "10.0.0.2:54"]
dns_config {
  allow_stale = false
  node_ttl = "5s"
  service_ttl { "*" = "1s", "web*" = "10s" }
  recursor_strategy = "random"
  soa { min_ttl = 60 }
}`)
	c, err := load(t, "-data-dir", "/d", "-config-file", hcl, "-recursor", "10.0.0.3")
	if err != nil {
		t.Fatal(err)
	}
	d := c.DNS
	if c.Ports.DNS != 53 || c.Domain != "example." ||
		strings.Join(d.Recursors, " ") != "10.0.0.3 10.0.0.1 10.0.0.2:54" || d.AllowStale || d.NodeTTL != 5*time.Second ||
		d.ServiceTTL["*"] != time.Second || d.ServiceTTL["web*"] != 10*time.Second ||
		d.RecursorStrategy != "random" || d.SOA.MinTTL != 60 || d.SOA.Retry != 600 {
		t.Errorf("load() = %+v, want the DNS settings of the flags and files", c)
	}
	for text, want := range map[string]string{
		`dns_config { service_ttl { web = "soon" } }`:    `line 1: dns_config.service_ttl: web: "soon" is not a duration`,
		`dns_config { service_ttl = 5 }`:                 "dns_config.service_ttl: 5 is not an object",
		`retry_max = "99999999999999999999"`:             `retry_max: "99999999999999999999" is out of range`,
		`limits { rpc_rate = "1e999" }`:                  `limits.rpc_rate: "1e999" is out of range`,
		`dns_config { soa { min_ttl = -1 } }`:            `dns_config.soa.min_ttl: "-1" is not a whole number`,
		`dns_config { recursor_strategy = "sometimes" }`: `dns_config: recursor_strategy: "sometimes" is neither`,
		`recursors = ["10.0.0.300"]`:                     `recursors: "10.0.0.300" is neither an IP`,
		`dns_config { node_tll = "1s" }`:                 `unknown key "dns_config.node_tll"`,
	} {
		if _, err := load(t, "-data-dir", "/d", "-hcl", text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("load(%s): error = %v, want it to contain %s", text, err, want)
		}
	}
}

func TestLeaveDefaults(t *testing.T) {
	for _, c := range []struct {
		args string
		want config.Leave
	}{
		{"", config.Leave{OnTerminate: true}},
		{"-server", config.Leave{SkipOnInterrupt: true}},
		{"-hcl leave_on_terminate=false -hcl skip_leave_on_interrupt=true", config.Leave{SkipOnInterrupt: true}},
		{"-server -hcl leave_on_terminate=true -hcl skip_leave_on_interrupt=false", config.Leave{OnTerminate: true}},
	} {
		got, err := load(t, append([]string{"-data-dir", "/d"}, strings.Fields(c.args)...)...)
		if err != nil || got.Leave != c.want {
			t.Errorf("load(%s) = %+v, %v; want Leave %+v", c.args, got, err, c.want)
		}
	}
}

func TestConfigDir(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"2.json": `{"node_name": "two", "data_dir": "/d", "server": true}`, "1.hcl": `node_name = "one"`,
		"3.txt": "not settings",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c, err := load(t, "-config-dir", dir)
	if err != nil || c.NodeName != "two" {
		t.Errorf("load(-config-dir) = %+v, %v; want node name two", c, err)
	}
}

func TestConfigFormat(t *testing.T) {
	dir := filepath.Dir(tempFile(t, "a.conf", `{"node_name": "x"}`))
	for _, args := range [][]string{
		{"-config-format", "json", "-config-dir", dir}, {"-config-file", dir, "-config-format", "json"},
		{"-config-format=hcl", "-config-dir", dir},
	} {
		if c, err := load(t, append(args, "-server", "-data-dir", "/d")...); err != nil || c.NodeName != "x" {
			t.Errorf("load(%s) = %+v, %v; want node name x", args, c, err)
		}
	}
}

func TestSymlinksInConfigDir(t *testing.T) {
	dir := t.TempDir() // the layout of a Kubernetes ConfigMap
	for name, text := range map[string]string{"..2024/a.json": `{"node_name": "x"}`, "..2024/sub.json/b.json": "",
		"c.json/d.json": ""} {
		if err := os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	link := func(name, target string) {
		if err := os.Symlink(target, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	link("..data", "..2024")
	link("a.json", "..data/a.json")
	link("sub.json", "..data/sub.json")
	for _, args := range [][]string{{"-config-dir", dir}, {"-config-dir", dir, "-config-format", "json"}} {
		if c, err := load(t, append(args, "-server", "-data-dir", "/d")...); err != nil || c.NodeName != "x" {
			t.Errorf("load(%s) = %+v, %v; want node name x", args, c, err)
		}
	}
	link("dangling.json", "..data/none")
	if _, err := load(t, "-config-dir", dir); err == nil || !strings.Contains(err.Error(), "dangling.json") {
		t.Errorf("load(-config-dir) = %v, want an error that names dangling.json", err)
	}
}

func TestFragmentOverridesFlagsAndFiles(t *testing.T) {
	c, err := load(t, "-hcl", `node_name = "c"`, "-node", "b", "-config-file",
		tempFile(t, "a.hcl", `node_name = "a"`), "-server", "-data-dir", "/d")
	if err != nil || c.NodeName != "c" {
		t.Errorf("load() = %+v, %v; want node name c", c, err)
	}
}

func TestJSONNullAndListOfObjects(t *testing.T) {
	c := config.Default()
	if err := c.Merge([]byte(
		`{"node_name": null, "retry_join": null, "ports": [{"http": 5}, {"server": 6}], "log_file": null,
		"start_join": [null, "a"], "node_meta": {"rack": null, "row": 7, "spare": true},
		"dns_config": {"service_ttl": {"web": null}}}`), true); err != nil {
		t.Fatal(err)
	}
	if c.NodeName != "" || c.Ports.HTTP != 5 || c.Ports.Server != 6 || c.Warnings != nil || len(c.DNS.ServiceTTL) != 0 {
		t.Errorf("configuration after Merge() = %+v, want nulls ignored, HTTP port 5 and server port 6", c)
	}
	if got := strings.Join(c.Join.Retry, ","); got != "a" ||
		!reflect.DeepEqual(c.NodeMeta, map[string]string{"row": "7", "spare": "true"}) {
		t.Errorf("Join.Retry = %s, NodeMeta = %v; want a, and row=7 spare=true", got, c.NodeMeta)
	}
}

func TestEmptyListIsIgnored(t *testing.T) {
	for text, isJSON := range map[string]bool{
		`{"watches": [], "services": [], "checks": [], "retry_join": [], "node_meta": []}`: true,
		"watches = []\nservices = []\nchecks = []\nretry_join = []\nnode_meta = []":        false,
	} {
		c := config.Default()
		if err := c.Merge([]byte(text), isJSON); err != nil ||
			len(c.Watches)+len(c.Services)+len(c.Checks)+len(c.Join.Retry)+len(c.NodeMeta) != 0 {
			t.Errorf("Merge(%s): configuration = %+v, error = %v; want empty lists", text, c, err)
		}
	}
}

func TestAddressesAndNamesAreNormalized(t *testing.T) {
	c, err := load(t, "-server", "-data-dir", "/d", "-datacenter", "DC-East", "-node", " a ", "-bind", "[::]",
		"-client", "::1", "-log-level", "WARN",
		"-hcl", `primary_datacenter = "dc-east"`)
	if err != nil || c.Datacenter != "dc-east" || c.NodeName != "a" || c.BindAddr != "::" || c.ClientAddr != "::1" {
		t.Errorf("load() = %+v, %v; want datacenter dc-east, node a, bind address :: and client address ::1", c, err)
	}
}

func TestConsulDefaults(t *testing.T) {
	c := config.Default()
	got := []any{c.Datacenter, c.LogLevel, c.BindAddr, c.ClientAddr, c.Ports, c.Join.Interval, c.Join.Max,
		c.Leave, c.Raft, c.KVMaxValueSize, c.Autopilot.CleanupDead}
	want := []any{"dc1", "info", "0.0.0.0", "127.0.0.1", config.Ports{HTTP: 8500, DNS: 8600, Server: 8300,
		SerfLAN: 8301}, 30 * time.Second, 0,
		config.Leave{SkipOnInterrupt: true}, config.Raft{Multiplier: 5, SnapshotThreshold: 16384,
			SnapshotInterval: 30 * time.Second, TrailingLogs: 10240, VerifyInterval: 10 * time.Minute}, 524288, true}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("fields of Default() = %v, want %v", got, want)
	}
}

func TestTimesLimitsAndLogFile(t *testing.T) {
	c, err := load(t, "-data-dir", "/d", "-rejoin", "-default-query-time", "30s", "-max-query-time", "2m",
		"-log-file", "/var/log/", "-log-rotate-bytes", "1000", "-auto-reload-config", "-hcl",
		`reconnect_timeout = "9h" session_ttl_min = "20s" log_rotate_duration = "1h" log_rotate_max_files = 3
		limits { rpc_rate = 2.5 rpc_max_burst = 7 rpc_client_timeout = "9s" txn_max_req_len = 600000 } autopilot {
		cleanup_dead_servers = false }`)
	if err != nil {
		t.Fatal(err)
	}
	if c.Warnings != nil {
		t.Fatalf("load(): warnings = %q, want none", c.Warnings)
	}
	got := []any{c.Join.Again, c.Query, c.LogFile, c.AutoReload, c.ReconnectTimeout, c.SessionTTLMin, c.RPC,
		c.HTTP.MaxTxnLen, c.Autopilot.CleanupDead}
	want := []any{true, api.QueryTimes{Default: 30 * time.Second, Max: 2 * time.Minute},
		config.LogFile{Name: "/var/log/", Bytes: 1000, Age: time.Hour, Others: 3}, true,
		9 * time.Hour, 20 * time.Second, config.RPC{Rate: 2.5, Burst: 7, Timeout: 9 * time.Second}, 600000, false}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("loaded settings = %+v, want %+v", got, want)
	}
}

func TestAddressTemplates(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		l.Machine("m", "10.0.0.7").Enter()
		checkAddressTemplates(t)
	})
}

func checkAddressTemplates(t *testing.T) {
	c, err := load(t, "-data-dir", "/d", "-bind", "{{ GetPrivateIP }}", "-client", "127.0.0.1 {{ GetPrivateIP }}",
		"-retry-join", "{{ GetPrivateIP }}:8301",
		"-hcl", `addresses { dns = "::1 127.0.0.1" } retry_join = ["b", `+
			`"{{ GetPrivateIP }} 10.0.0.9"] recursors = ["10.0.0.1", "{{ GetPrivateIP }} {{ GetPrivateIP }}:54"]`)
	if err != nil {
		t.Fatal(err)
	}
	retryJoin, recursors := c.Join.Retry, c.DNS.Recursors
	expanded := *c
	if err := expanded.Expand(); err != nil {
		t.Fatal(err)
	}
	if expanded.BindAddr != "10.0.0.7" || expanded.ClientAddr != "127.0.0.1 10.0.0.7" ||
		expanded.Addresses.DNS != "::1 127.0.0.1" {
		t.Errorf("expanded configuration = %+v, want the machine's addresses in place of the templates", expanded)
	}
	if got := strings.Join(expanded.Join.Retry, ","); got != "10.0.0.7:8301,b,10.0.0.7,10.0.0.9" {
		t.Errorf("Join.Retry after Expand() = %s, want 10.0.0.7:8301,b,10.0.0.7,10.0.0.9", got)
	}
	if got := strings.Join(expanded.DNS.Recursors, ","); got != "10.0.0.1,10.0.0.7,10.0.0.7:54" {
		t.Errorf("DNS.Recursors after Expand() = %s, want 10.0.0.1,10.0.0.7,10.0.0.7:54", got)
	}
	if retryJoin[0] != "{{ GetPrivateIP }}:8301" || recursors[1] != "{{ GetPrivateIP }} {{ GetPrivateIP }}:54" {
		t.Errorf("after Expand of a copy, the original has %q, %q; want its templates unchanged", retryJoin, recursors)
	}
	for want, set := range map[string]func(*config.Config){
		`bind_addr: this host has no address for the template "{{ GetPublicIP }}"`: func(c *config.Config) {
			c.BindAddr = "{{ GetPublicIP }}"
		},
		`recursors: "10.0.0.7:dns" is neither an IP nor an IP with a`: func(c *config.Config) {
			c.DNS.Recursors = []string{"{{ GetPrivateIP }}:dns"}
		},
	} {
		other := *c
		set(&other)
		if err := other.Expand(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Expand() = %v, want an error that contains %s", err, want)
		}
	}
}

func TestStartJoinIsDeprecated(t *testing.T) {
	c, err := load(t, "-data-dir", "/d", "-join", "10.0.0.1", "-retry-join", "10.0.0.2", "-hcl",
		`start_join = ["10.0.0.3"]`)
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(c.Join.Retry, []string{"10.0.0.1", "10.0.0.2", "10.0.0.3"}) ||
		len(c.Warnings) != 1 || !strings.Contains(c.Warnings[0], "start_join (-join) is deprecated") {
		t.Errorf("load(): Join.Retry = %v, warnings = %v; want 10.0.0.1 to 10.0.0.3 and a deprecation warning",
			c.Join.Retry, c.Warnings)
	}
	if got := config.Default().NeedsRestart(c); !slices.Contains(got, "retry_join") || slices.Contains(got, "start_join") {
		t.Errorf("NeedsRestart() = %v, want retry_join and not start_join", got)
	}
}

func TestChangedFilesAreDetected(t *testing.T) {
	name := tempFile(t, "a.hcl", `node_name = "a"`)
	c, err := load(t, "-data-dir", "/d", "-config-file", name)
	if err != nil {
		t.Fatal(err)
	}
	if loaded, current, err := c.Files(); err != nil || loaded != current || current == "" {
		t.Errorf("Files() = %q, %q, %v; want two equal, non-empty values", loaded, current, err)
	}
	if err := os.WriteFile(name, []byte(`node_name = "b"`), 0o600); err != nil {
		t.Fatal(err)
	}
	if loaded, current, err := c.Files(); err != nil || loaded == current {
		t.Errorf("Files() after a change = %q, %q, %v; want different values", loaded, current, err)
	}
}

func TestAllErrorsAreReported(t *testing.T) {
	services := tempFile(t, "services.json", `{"Services": [
		{"name": "web", "port": 80},
		{"name": "db", "prot": 81, "Check": {"TTL": 30, "intervall": "1s"}},
		{"ID": "mail", "port": "smtp"}
	]}`)
	hcl := tempFile(t, "a.hcl", "servr = true\nports {\n  http = \"x\"\n}\nservice {\n  name = \"a\"\n}\nservice {\n"+
		"  name = \"b\"\n  checks = [{ name = \"up\" }, { name = \"down\", ttl = 5 }]\n}")
	_, err := load(t, "-config-file", services, "-config-file", hcl, "-datacenter", "a b", "-encrypt", "x")
	if err == nil {
		t.Fatal("load() succeeded, want errors")
	}
	got := strings.NewReplacer(filepath.Dir(services)+"/", "", filepath.Dir(hcl)+"/", "").Replace(err.Error())
	want := `services.json: line 3: service "db": check: unknown key "intervall" (did you mean "interval"?)
services.json: line 3: service "db": check: TTL: 30 is not a duration such as 30s or 5m
services.json: line 3: service "db": unknown key "prot" (did you mean "port"?)
services.json: line 4: service "mail": port: "smtp" is not a whole number
a.hcl: line 1: unknown key "servr" (did you mean "server"?)
a.hcl: line 3: ports.http: "x" is not a whole number
a.hcl: line 10: service "b": check "down": ttl: 5 is not a duration such as 30s or 5m
data_dir cannot be empty: set it, or start the agent with -data-dir DIR
datacenter: "a b" may contain only ASCII letters, 0-9, _ and -, and must not be empty
service "mail": Missing service name
encrypt: illegal base64 data at input byte 0; create a key with: tribune keygen`
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("load() errors (-want +got):\n%s", diff)
	}
}

func TestFileEncodingsAndKeyCase(t *testing.T) {
	const plain = "{\n  \"node_name\": \"käse\",\n  \"dns_config\": {\"allow_stale\": false},\n" +
		"  \"service\": {\"name\": \"web\", \"check\": {\"ttl\": \"30s\"}}\n}\n"
	utf16le := func(text string) string {
		b := []byte{0xFF, 0xFE}
		for _, unit := range utf16.Encode([]rune(text)) {
			b = binary.LittleEndian.AppendUint16(b, unit)
		}
		return string(b)
	}
	want, err := load(t, "-data-dir", "/d", "-config-file", tempFile(t, "a.json", plain))
	if err != nil || want.NodeName != "käse" || len(want.Services) != 1 {
		t.Fatalf("load(UTF-8) = %+v, %v; want node käse with one service", want, err)
	}
	for name, content := range map[string]string{
		"byte order mark":   "\uFEFF" + plain,
		"UTF-16":            utf16le(plain),
		"CRLF line endings": strings.ReplaceAll(plain, "\n", "\r\n"),
		"letter case": strings.NewReplacer("node_name", "Node_Name", "dns_config", "DNS_Config", "allow_stale",
			"Allow_Stale", "service", "Service", "ttl", "TTL").Replace(plain),
	} {
		got, err := load(t, "-data-dir", "/d", "-config-file", tempFile(t, "a.json", content))
		if err != nil || got.NodeName != want.NodeName || got.DNS.AllowStale ||
			!reflect.DeepEqual(got.Services, want.Services) {
			t.Errorf("load(%s) = %+v, %v; want %+v", name, got, err, want)
		}
	}
	for _, name := range []string{"a.json", "a.hcl"} {
		for _, text := range []string{"", "\r\n", "\uFEFF"} {
			if _, err := load(t, "-data-dir", "/d", "-config-file", tempFile(t, name, text)); err != nil {
				t.Errorf("load(%s with content %q) failed: %v", name, text, err)
			}
		}
	}
}

func TestIntegersWrittenAsFloats(t *testing.T) {
	c, err := load(t, "-data-dir", "/d", "-config-file",
		tempFile(t, "A.JSON", `{"ports": {"http": 8700.0}, "limits": {"kv_max_value_size": 1e6, "rpc_rate": 2.5}, `+
			`"service": {"name": "web", "port": 80.0}}`))
	if err != nil || c.Ports.HTTP != 8700 || c.KVMaxValueSize != 1000000 || c.RPC.Rate != 2.5 || c.Services[0].Port != 80 {
		t.Errorf("load() = %+v, %v; want ports 8700 and 80, value size 1000000 and rate 2.5", c, err)
	}
}

func TestNonPositivePortIsDisabled(t *testing.T) {
	c, err := load(t, "-data-dir", "/d", "-http-port", "0", "-hcl", "ports { dns = -3, https = -2 }")
	if err != nil {
		t.Fatal(err)
	}
	if c.Ports.HTTP != -1 || c.Ports.HTTPS != -1 || c.Ports.DNS != -1 {
		t.Errorf("load(): ports = %+v, want -1 for HTTP, HTTPS and DNS", c.Ports)
	}
}

func TestWatchKeysAreLowerCased(t *testing.T) {
	c, err := load(t, "-data-dir", "/d", "-config-file",
		tempFile(t, "a.json", `{"Watches": [{"Type": "key", "Key": "App/Name", "Args": ["x"]}]}`))
	if err != nil || len(c.Watches) != 1 || c.Watches[0]["type"] != "key" || c.Watches[0]["key"] != "App/Name" ||
		c.Watches[0]["args"] == nil {
		t.Errorf("load() = %+v, %v; want one watch with lower-case keys and unchanged values", c, err)
	}
}
