package local_test

import (
	"crypto/md5"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/host"
	"tribune/impl/local"
)

// TestLoadConsulRegistrations starts with the files of a Consul agent. One is named after the hash of an empty ID,
// as earlier releases of Tribune named the files of Consul's maintenance checks.
func TestLoadConsulRegistrations(t *testing.T) {
	sha := func(id string) string { s := sha256.Sum256([]byte(id)); return hex.EncodeToString(s[:]) }
	legacy := func(id string) string { s := md5.Sum([]byte(id)); return hex.EncodeToString(s[:]) } // before Consul 1.11
	withAgent(t, func(a *agent) {
		a.stop()
		for name, text := range map[string]string{
			"services/" + sha("web-1"): `{"Token":"t","Service":{"ID":"web-1","Service":"web","Tags":["v1"],
			"Address":"10.0.0.1","TaggedAddresses":{"wan":{"Address":"1.2.3.4","Port":90}},
				"Meta":{"a":"b"},"Port":80,"Weights":{"Passing":5,"Warning":1},"EnableTagOverride":true,"Proxy":{"Mode":"",
				"MeshGateway":{},"Expose":{}},"Connect":{},"PeerName":"","CreateIndex":0},"Source":"remote"}`,
			"services/" + legacy("db"):            `{"Token":"","Service":{"ID":"db","Service":"db","Tags":null,"Port":5432}}`,
			"services/" + legacy("web-1"):         `{"Service":{"ID":"web-1","Service":"superseded"}}`,
			"services/" + sha("web-1") + ".tmp12": `{"Tok`,
			"checks/" + sha("service:web-1"): `{"Check":{"CheckID":"service:web-1","Name":"Service 'web' check",` +
				`"Status":"critical","ServiceID":"web-1","Type":"http"},"ChkType":{"CheckID":"","HTTP":"http://x/",` +
				`"H2PingUseTLS":false,"Header":{"X":["1"]},"Interval":15000000000,"Timeout":0},"Token":"t","Source":"remote"}`,
			"checks/" + legacy("job"): `{"Check":{"CheckID":"job","Name":"nightly job","Status":"critical",` +
				`"ServiceID":""},"ChkType":{"CheckID":"job","TTL":7200000000000},"Source":"remote"}`,
			"checks/" + sha("pg"): `{"Check":{"CheckID":"pg","Name":"pg","ServiceID":"db"},"ChkType":{"CheckID":"pg",` +
				`"TTL":7200000000000},"Source":"remote"}`,
			"checks/" + legacy("_node_maintenance"): `{"Check":{"CheckID":"_node_maintenance",` +
				`"Name":"Node Maintenance Mode",` +
				`"Status":"critical","Notes":"disk","Type":"maintenance","Definition":{}},"ChkType":null,"Token":"t"}`,
			"checks/" + sha(""): `{"Check":{"CheckID":"_service_maintenance:db","Name":"Service Maintenance Mode",` +
				`"Status":"critical","ServiceID":"db","Type":"maintenance","Definition":{}},"ChkType":null,"Token":""}`,
			"checks/state/" + legacy("job"): fmt.Sprintf(
				`{"CheckID":"job","Output":"behind","Status":"warning","Expires":%d}`, time.Now().Add(time.Hour).Unix()),
			"checks/state/" + sha("pg"): fmt.Sprintf(
				`{"CheckID":"pg","Output":"fine","Status":"passing","Expires":%d}`, time.Now().Add(-time.Hour).Unix()),
			"services/configs/" + sha("web-1") + "": `{"unused": true}`,
		} {
			a.must(a.disk.MkdirAll("/data/services/configs", 0o700))
			a.must(host.ReplaceFile(a.disk, "/data/"+name, []byte(text)))
		}
		const want = "db[_service_maintenance:db=critical pg=critical] web-1[service:web-1=critical] " +
			"node[_node_maintenance=critical job=warning]"
		for range 2 { // the second start reads the files that the first one renamed
			a.start(local.Definitions{})
			a.settle()
			if got := a.summary(); got != want {
				t.Errorf("summary() = %s, want %s", got, want)
			}
			for _, s := range a.Services() {
				if s.ID == "web-1" && (s.Service != "web" || s.Port != 80 ||
					s.Weights != api.Weights{Passing: 5, Warning: 1} || !s.EnableTagOverride || s.Meta["a"] != "b" ||
					s.TaggedAddresses["wan"] != api.ServiceAddress{Address: "1.2.3.4", Port: 90} || len(s.Tags) != 1) {
					t.Errorf("loaded service = %+v, want the values in Consul's file", s)
				}
			}
			a.stop()
		}
		a.start(local.Definitions{})
		a.must(a.NodeMaintenance(false, "", ""))
		a.must(a.ServiceMaintenance("db", false, "", ""))
		a.restart(local.Definitions{})
		if got := a.summary(); strings.Contains(got, "maintenance") {
			t.Errorf("summary() after maintenance was disabled = %s, want no maintenance check", got)
		}
		for _, id := range []string{"db", "web-1"} {
			a.must(a.RemoveService(id))
		}
		a.must(a.RemoveCheck("job"))
		a.restart(local.Definitions{})
		if got := a.summary(); got != "node[]" {
			t.Errorf("summary() after the removals = %s, want node[]", got)
		}
	})
}
