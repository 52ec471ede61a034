package format_test

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/scenarios/cluster/siteconfig"
	"tribune/scenarios/plan/draw"
	"tribune/scenarios/plan/explain"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
)

const siteFile = "../../testdata/site/site.yaml"

// parseSite parses a text as if it were beside siteFile.
func parseSite(t *testing.T, text string) spec.Scenario {
	t.Helper()
	s, err := format.Parse(siteFile, []byte(text))
	if err != nil {
		t.Fatalf("Parse(%q): %v", text, err)
	}
	return *s
}

func TestNodesAreDealtToZones(t *testing.T) {
	nodes := strings.Fields("s1 s2 s3 s4 s5 a1 a2 a3 a4 web2 c3 c6 probe dc2-s1")
	for zones, want := range map[string]string{
		"[x, Y, z]": "[x y z x y x y z x y z z  ]",
		"[{name: x, servers: 4, agents: 0}, y, {name: z, agents: 1}]": "[x y x x x y z y y z y z  ]",
	} {
		s := parseSite(t, "topology: {servers: 5, agents: 4, zones: "+zones+"}")
		var got []string
		for _, node := range nodes {
			got = append(got, s.ZoneOf(node))
		}
		if fmt.Sprint(got) != want {
			t.Errorf("zones %s: ZoneOf(%v) = %v, want %s", zones, nodes, got, want)
		}
		if again := parseSite(t, string(format.Write(s, ""))); !reflect.DeepEqual(again, s) {
			t.Errorf("Parse(%q) = %+v, want %+v", format.Write(s, ""), again, s)
		}
		for seed := range uint64(10) {
			if err := format.Check(draw.Scenario(s, seed)); err != nil {
				t.Errorf("zones %s: Check(variation %d) = %v, want nil", zones, seed, err)
			}
		}
	}
}

func TestSiteNeedsNoFilesAndHasNoSecrets(t *testing.T) {
	s := load(t, siteFile)
	s.About = ""
	written := format.Write(s, "")
	if again, err := format.Parse("elsewhere.yaml", written); err != nil || !reflect.DeepEqual(*again, s) {
		t.Errorf("Parse(%s) = %+v, %v; want %+v", written, again, err, s)
	}
	encoded, err := json.MarshalIndent(s, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	var decoded spec.Scenario
	if err := json.Unmarshal(encoded, &decoded); err != nil || !reflect.DeepEqual(decoded, s) {
		t.Errorf("json.Unmarshal(%s) = %+v, %v; want %+v", encoded, decoded, err, s)
	}
	if strings.Contains(string(encoded), "private") {
		t.Errorf("Load(%s) = %s, want nothing private", siteFile, encoded)
	}
	for _, key := range []string{"acl.tokens.agent", "bind_addr", "checks", "encrypt", "key_file", "standalone", "watches"} {
		if !slices.Contains(s.Config.Replaced, key) {
			t.Errorf("Config.Replaced = %q, want it to have %s", s.Config.Replaced, key)
		}
	}
}

func TestSiteKeepsItsSettings(t *testing.T) {
	s := load(t, siteFile)
	server, err := siteconfig.Load(siteconfig.Server, s.Config.Servers)
	if err != nil {
		t.Fatal(err)
	}
	client, err := siteconfig.Load(siteconfig.Client, s.Config.Agents)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		what      string
		got, want any
	}{
		{"raft multiplier of the last source", s.Agent.RaftMultiplier, 2},
		{"default raft multiplier", parseSite(t, "config: {}").Agent.RaftMultiplier, 5},
		{"overriding raft multiplier", parseSite(t, "config: {}\nagent: {raft_multiplier: 1}").Agent.RaftMultiplier, 1},
		{"HasACLs with acl_datacenter", parseSite(t, "config: {all: {acl_datacenter: x}}").HasACLs(), true},
		{"suspicion_mult", client.Gossip.Timing.SuspicionMult, 6},
		{"gossip encryption", server.Encrypt.Key != "" && client.Encrypt.Key == server.Encrypt.Key, true},
		{"verify_incoming", server.TLS.InternalRPC.VerifyIncoming, true},
		{"HTTPS", server.ServesHTTPS(), true},
		{"default_policy", client.ACL.DefaultPolicy, "deny"},
		{"service_ttl", client.DNS.ServiceTTL["*"], 5 * time.Second},
		{"name of the service", client.Services[0].Name, "site-web"},
		{"interval of its check", client.Services[0].Checks[0].Interval, 10 * time.Second},
	} {
		if c.got != c.want {
			t.Errorf("%s = %v, want %v", c.what, c.got, c.want)
		}
	}
	text := explain.Plan(spec.NewPlan(s, 1))
	for _, want := range []string{
		"The zone east has s1 and 1 client agent. Round trips take 1.5ms to north, 20ms to west.",
		"servers: performance.raft_multiplier = 2", "of the agent: connect", "37.000s  graceful restart of s2",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("explain.Plan() = %s\nwant it to have %q", text, want)
		}
	}
}

func TestInvalidSitesAndNumbers(t *testing.T) {
	const zoned = "topology: {zones: [east, west]}\n"
	for _, c := range []struct{ text, want string }{
		{"topology: {zones: [a, A]}", "a is named twice"},
		{"topology: {zones: [leader]}", "another meaning"},
		{"topology: {zones: ['a, b']}", "is not a name"},
		{"topology: {zones: 3}", "such as [east, west]"},
		{"topology: {servers: 1, zones: [a, b]}", "b gets neither"},
		{"topology: {zones: [{name: a, servers: 2}]}", "2 servers in all, but topology.servers is 5"},
		{"network: {rtt: rtt.csv}", "two or more in topology.zones"},
		{zoned + "network: {rtt: none.csv}", "relative to the scenario file"},
		{zoned + "network: {rtt: aws}", `no region "east"`},
		{zoned + "network: {rtt: {east: {west: 2}}}", "with units"},
		{zoned + "network: {rtt: {east: {wets: 2ms}}}", `did you mean "west"?`},
		{"config: {servers: none.hcl}", "relative to the scenario file"},
		{"config: {servers: rtt.csv}", "ends in .hcl or .json"},
		{"config: {agents: server.json}", "the other kind of agent"},
		{"config: {agents: {dns_config: {max_stal: 1s}}}", `config.agents: unknown key "dns_config.max_stal"`},
		{"config: {all: {performance: {raft_multiplier: 11}}}", "not between 1 and 10"},
		{"topology: {agents: 1}\nconfig: {servers: {encrypt: x}}", "give it to both"},
		{"config: {}\nworkload: {fuzzers: 1}", "workload.fuzzers cannot be combined with config"},
		{"faults: [{kind: kill, target: []}]", "at least one name"},
		{"faults: [{kind: kill, target: 30%}]", "there are none"},
		{"faults: [{kind: loss, rate: 0,1, at: 5s}]", "the comma in 0,1"},
		{"disk: {sync: 1,5ms}", "the comma in 1,5ms"},
		{"network:\n  loss: 0,5%", "decimal point"},
		{"checks: {outage: 0s}", "checks.outage is 0, which would not be checked"},
		{"checks: {behind: 0}", "checks.behind is 0"},
		{"datacenters: [{region: us-east-1}, {region: eu-west-1}]\nlimits: {traffic: 1kB/s}", `write "traffic in dc1"`},
		{"explore: {datacenters: [1, 2]}\nlimits: {detection: 5s}", `write "detection in dc1"`},
		{"limits: {detection in dc2: 5s}", "only in the first datacenter"},
		{"faults: [{kind: heal}]", `such as "partition" ends by itself, after the time in its key "for"`},
		{"faults: [{kind: heal-partition}]", `its key "for"`},
		{"faults: [{kind: pause-resume, target: s1}]", `such as "pause" ends`},
		{"gossip: {probe_interval: 1s}", `"config"`},
		{"cluster: {servers: 3}", `"topology"`},
		{"config: {gossip_lan: {probe_interval: 1s}}", `"all"`},
		{"faults: [{kind: loss, by: 0s}]", "above 0"},
		{"faults: [{kind: loss, rate: null}]", "above 0"},
		{"faults: [{kind: slow-link, target: s1}]", "other than 0"},
		{"faults: [{kind: disk-slow, target: s1, by: 0s}]", "other than 0"},
		{"network: {bandwidth: 10MB}", "100Mbit or 10MB/s"},
	} {
		if _, err := format.Parse(siteFile, []byte(c.text)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("Parse(%q) = %v, want an error with %q", c.text, err, c.want)
		}
	}
}

func TestUnitsAndZeros(t *testing.T) {
	for _, c := range []struct{ text, plain string }{
		{"duration: 5min", "duration: 5m"},
		{"duration: 1.5 Days 30 secs", "duration: 36h30s"},
		{"network: {bandwidth: 100Mbit}", "network: {bandwidth: 100000000}"},
		{"network: {bandwidth: 1.5 Gbps}", "network: {bandwidth: 1500000000}"},
		{"faults: [{kind: throttle, target: s1, bandwidth: 8kB/s}]", "faults: [{kind: throttle, target: s1, bandwidth: 64000}]"},
		{"network: {model: wan, loss: 0%}", "network: {model: wan, lossless: true}"},
		{"network:\n  model: wan\n  loss:\n  latency:", "network: {model: wan}"},
		{"explore: {servers: [3,5]}", "explore: {servers: [3, 5]}"},
	} {
		if got, want := parseSite(t, c.text), parseSite(t, c.plain); !reflect.DeepEqual(got, want) {
			t.Errorf("Parse(%q) = %s, want %s", c.text, format.Write(got, ""), format.Write(want, ""))
		}
	}
	model, err := parseSite(t, "network: {model: wan, loss: 0}").Model()
	if err != nil || model.Link("s1", "s2").Loss != nil {
		t.Errorf("Model() of wan with loss 0 = %v, %v; want links without loss", model, err)
	}
}

func TestZerosCountAsNoValue(t *testing.T) {
	const datacenters = "datacenters: [{region: us-east-1}, {region: eu-west-1%s}]"
	for _, c := range []struct{ text, without, note string }{
		{"network: {model: wan, latency: 0s}", "network: {model: wan}", "network.latency is 0, which counts as no value: the model wan"},
		{"network: {latency: 0}", "name: site", "network.latency is 0"},
		{"network: {bandwidth: 0}", "name: site", "network.bandwidth is 0"},
		{"disk: {sync: 0s}", "name: site", "disk.sync is 0"},
		{"recovery: {members: 0s}", "name: site", "recovery.members is 0, which counts as no value: the limit is 2m0s"},
		{fmt.Sprintf(datacenters, ", servers: 0"), fmt.Sprintf(datacenters, ""), "datacenters[1].servers is 0, which counts as no value: dc2 has 3"},
	} {
		got, want := parseSite(t, c.text), parseSite(t, c.without)
		if notes := strings.Join(explain.Notes(got), "\n"); !strings.Contains(notes, c.note) {
			t.Errorf("Notes(%q) = %q, want a note with %q", c.text, notes, c.note)
		}
		got.Zeros = nil
		if !reflect.DeepEqual(got, want) {
			t.Errorf("Parse(%q) = %s, want the same as for %q", c.text, format.Write(got, ""), c.without)
		}
	}
}

func TestSitesThatCannotWork(t *testing.T) {
	const certificate = "ca_file: c, cert_file: c, key_file: k"
	for _, c := range []struct{ config, want string }{ // want is empty for those that work
		{"servers: {acl: {enabled: true, default_policy: deny}}", ""},
		{"servers: {acl_datacenter: x, acl_default_policy: deny}", ""},
		{"servers: {acl: {enabled: true}}", ""},
		{"agents: {acl: {enabled: true, default_policy: deny}}", ""},
		{"servers: {acl: {default_policy: deny}}, all: {acl: {enabled: true}}", ""},
		{"servers: {CERT, verify_incoming: true}", "the client agents present none"},
		{"servers: {CERT, verify_incoming: true}, agents: {cert_file: c, key_file: k}", "present none"},
		{"servers: {CERT, verify_incoming: true}, agents: {ca_file: c, auto_encrypt: {tls: true}}", "allow_tls"},
		{"servers: {CERT, verify_incoming: true}, agents: {CERT}", ""},
		{"servers: {CERT, verify_incoming_https: true}", ""},
		{"servers: {CERT, verify_outgoing: true}", ""},
		{"servers: {CERT}, agents: {ca_file: c, auto_encrypt: {tls: true}}", ""},
		{"agents: {CERT}", ""},
		{"agents: {ca_file: c, verify_outgoing: true}", "the servers have no certificate"},
		{"all: {verify_outgoing: true}", "give them ca_file"},
		{"all: {ca_path: c, verify_server_hostname: true}", "give them cert_file"},
		{"all: {encrypt: x}, agents: {encrypt_verify_outgoing: false}", "gossip in plaintext"},
		{"all: {encrypt: x, encrypt_verify_outgoing: false, encrypt_verify_incoming: false}", ""},
		{"servers: {limits: {request_limits: {mode: enforcing, write_rate: 0}}}", "refuse all writes"},
		{"servers: {limits: {request_limits: {mode: enforcing, read_rate: 0}}}", "refuse all reads"},
		{"servers: {limits: {request_limits: {mode: permissive, write_rate: 0}}}", ""},
	} {
		section := "\nconfig: {" + strings.ReplaceAll(c.config, "CERT", certificate) + "}"
		_, err := format.Parse(siteFile, []byte("topology: {agents: 2, zones: [east, west]}"+section))
		if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("Parse() of a site with %s = %v, want %q", section, err, c.want)
		}
	}
}

func TestUpgradedSiteNeedsACLsOnAllAgents(t *testing.T) {
	const text = "topology: {agents: 2, zones: [east, west]}\nupgrade: {from: v1}\n" +
		"config: {servers: {acl: {enabled: true, default_policy: deny}}}"
	const want = "set acl.enabled on all agents"
	if _, err := format.Parse(siteFile, []byte(text)); !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("Parse(%q) = %v, want %q", text, err, want)
	}
}
