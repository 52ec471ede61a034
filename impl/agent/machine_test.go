package agent_test

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"tribune/impl/config"
	"tribune/internal/testenv"
)

func TestEmptyDirectoriesAreRemoved(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		defer w.close(a)
		m.waitReady(a)
		for _, r := range []struct{ path, body string }{
			{"service/register", `{"Name": "web"}`},
			{"check/register", `{"Name": "a", "TTL": "1m"}`},
			{"check/deregister/a", ""},
			{"check/register", `{"Name": "b", "TTL": "1m"}`},
			{"check/pass/b", ""},
		} {
			for _, dir := range []string{"services", "checks/state", "checks", "raft/snapshots"} {
				_ = os.Remove("/var/tribune/" + dir) // fails unless it is empty
			}
			m.wantBody(a, "PUT", "/v1/agent/"+r.path, r.body, "")
		}
		if err := a.Server().Raft().Snapshot(); err != nil {
			w.Errorf("Snapshot() without its directory = %v, want nil", err)
		}
	})
}

func TestLongServerOutlastsLackOfDescriptors(t *testing.T) {
	testenv.Long(t)
	// The value fills a segment of the log, so the next write needs a new file.
	value := strings.Repeat("x", 16<<20)
	for _, brief := range []bool{false, true} {
		inWorld(t, func(w world) {
			m := w.machine(1)
			a := m.start(func(c *config.Config) { c.KVMaxValueSize = len(value) })
			defer w.close(a)
			m.waitReady(a)
			heal := m.failDisk("open", syscall.EMFILE)
			m.wantBody(a, "PUT", "/v1/kv/large", value, "true")
			time.Sleep(time.Second)
			if !brief {
				_, _, _ = m.request(a, "PUT", "/v1/kv/a", "") // runs into the failure
				time.Sleep(10 * time.Second)
				if _, got, err := m.request(a, "PUT", "/v1/kv/a", ""); !strings.Contains(got, "ulimit -n") {
					w.Errorf("PUT /v1/kv/a without descriptors = %q, %v; want the limit in the error", got, err)
				}
			}
			heal()
			m.waitReady(a)
			m.wantBody(a, "GET", "/v1/kv/large?keys", "", `["large"]`)
		})
	}
}

func TestServerWithoutGroup(t *testing.T) {
	for expect, want := range map[int]string{0: "set bootstrap_expect", 3: "bootstrap_expect is 3, and this server sees 1"} {
		inWorld(t, func(w world) {
			m := w.machine(1)
			a := m.start(func(c *config.Config) { c.BootstrapExpect = expect })
			defer w.close(a)
			if _, got, err := m.request(a, "PUT", "/v1/kv/a", ""); !strings.Contains(got, want) {
				w.Errorf("PUT /v1/kv/a = %q, %v; want %q in it", got, err, want)
			}
			start := time.Now()
			m.wantBody(a, "PUT", "/v1/agent/check/register", `{"Name": "beat", "TTL": "1m"}`, "")
			m.wantBody(a, "PUT", "/v1/agent/check/pass/beat", "", "")
			m.wantBody(a, "PUT", "/v1/agent/maintenance?enable=true", "", "")
			if took := time.Since(start); took > 2*time.Second {
				w.Errorf("three local changes without a leader took %v, want at most 2s", took)
			}
		})
	}
}
