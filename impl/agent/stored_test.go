package agent_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/agent"
	"tribune/impl/config"
)

// TestOpenDataOfEarlierVersions starts a server and a client agent on the data directories of earlier versions, and
// compares their responses with the ones that these versions gave. Commit 7e239f6 wrote format-1, commit 48a2c50
// format-1b, commit 2b44eed format-2, commit 51c9d3e0 format-3, commit 1eac0f39 format-4, and commit ad55ae98 format-5.
func TestOpenDataOfEarlierVersions(t *testing.T) {
	for _, name := range []string{"format-1", "format-1b", "format-2", "format-3", "format-4", "format-5"} {
		t.Run(name, func(t *testing.T) {
			archive, err := os.ReadFile("testdata/stored/" + name + ".tar.gz")
			if err != nil {
				t.Fatal(err)
			}
			var recorded map[string]any
			text, err := os.ReadFile("testdata/stored/" + name + ".json")
			if err := errors.Join(err, json.Unmarshal(text, &recorded)); err != nil {
				t.Fatal(err)
			}
			inWorld(t, func(w world) { checkStoredData(w.machine(1), name, archive, recorded) })
		})
	}
}

// storedRoot is the management token from format-2 on.
const storedRoot = "11111111-1111-4111-8111-111111111111"

// protectedSettings are those from format-2 on. Their agents' tokens and their current gossip keys are only in
// the data directories.
const protectedSettings = `encrypt = "AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE="
acl { enabled = true default_policy = "deny" enable_token_persistence = true }`

func checkStoredData(m machine, name string, archive []byte, recorded map[string]any) {
	protected := name >= "format-2"
	m.labMachine.Enter()
	if err := extractTarGz("/data", archive); err != nil {
		m.Fatal(err)
	}
	start := func(address, flags string) *agent.Agent {
		args := append(strings.Fields(flags), "-bind", address, "-client", address)
		if protected {
			args = append(args, "-hcl", protectedSettings)
		}
		c, err := config.Load(args)
		if err != nil {
			m.Fatal(err)
		}
		a, err := m.tryStartWith(c, slog.DiscardHandler)
		if err != nil {
			m.Fatalf("agent %s: %v", flags, err)
		}
		return a
	}
	server := start("127.0.3.1", "-node keeper -data-dir /data/s1 -server -bootstrap-expect 1")
	defer m.close(server)
	client := start("127.0.3.2", "-node worker -data-dir /data/c1 -retry-join 127.0.3.1")
	defer m.close(client)
	time.Sleep(2 * time.Minute) // for the election and anti-entropy

	check := func(a *agent.Agent, path string, want any, ignored ...string) {
		var got any
		body := aclAgent{m, a}.send(storedRoot, "GET "+path).body
		if err := json.Unmarshal([]byte(body), &got); err != nil {
			m.Fatalf("GET %s: %v: %s", path, err, body)
		}
		wantSubset(m.T, "GET "+path+": ", got, want, ignored)
	}
	check(server, "/v1/kv/app/?recurse", recorded["kv"])
	check(server, "/v1/session/list", recorded["sessions"])
	check(server, "/v1/query", recorded["queries"])
	check(server, "/v1/connect/ca/roots", recorded["roots"])
	check(server, "/v1/operator/autopilot/configuration", recorded["autopilot"])
	check(client, "/v1/agent/services", recorded["agent_services"])
	check(client, "/v1/agent/checks", recorded["agent_checks"], "Status") // the archives hold no TTL results
	volatileKeys := []string{"CreateIndex", "ModifyIndex", "consul-version"}
	check(server, "/v1/catalog/nodes", recorded["nodes"], volatileKeys...)
	for name, want := range recorded["services"].(map[string]any) {
		check(server, "/v1/catalog/service/"+name, want, volatileKeys...)
	}
	if !protected {
		return
	}
	// The log of format-2 removes a service whose ID begins with a zero byte, and with it the check of node ext.
	for path, want := range recorded["responses"].(map[string]any) {
		check(server, path, want)
	}
	s := aclAgent{m, server}
	s.expect(storedRoot, `PUT /v1/catalog/deregister {"Node": "worker"}`, 200, "")
	time.Sleep(5 * time.Minute) // the client agent registers its node again, with its persisted token
	check(server, "/v1/catalog/nodes", recorded["nodes"], volatileKeys...)
	if name == "format-2" {
		checkUnusualStoredData(s)
	}
}

// checkUnusualStoredData checks that the entries of format-2 that are over today's limits, or have names that its
// release confused, are synced, saved, restored and removed.
func checkUnusualStoredData(s aclAgent) {
	backup := s.expect(storedRoot, "GET /v1/snapshot", 200, "").body
	s.expect(storedRoot, "PUT /v1/snapshot "+backup, 200, "")
	s.expect(storedRoot, "GET /v1/catalog/service/tagged", 200, strings.Repeat(`"t",`, 4099))
	s.expect(storedRoot, "GET /v1/catalog/service/deep", 200, strings.Repeat(`{"a":`, 1100))

	longKey := "/v1/kv/long/" + strings.Repeat("k", 20000)
	s.expect(storedRoot, "GET "+longKey, 200, "")
	s.expect(storedRoot, "DELETE "+longKey, 200, "")
	s.expect(storedRoot, "GET "+longKey, 404, "")

	s.expect(storedRoot, `PUT /v1/catalog/deregister {"Node": "izmir-1", "ServiceID": "\u0000izmir-1"}`, 200, "")
	s.expect(storedRoot, "GET /v1/catalog/service/mine", 200, "[]")
	s.expect(storedRoot, "GET /v1/health/node/izmir-1", 200, "disk")
}

// wantSubset checks that the JSON value got contains want, except for the ignored keys.
// A null in want matches anything. Later versions may add keys, and omit empty strings.
func wantSubset(t *testing.T, where string, got, want any, ignored []string) {
	switch want := want.(type) {
	case nil:
	case map[string]any:
		object, _ := got.(map[string]any)
		for key, value := range want {
			if !slices.Contains(ignored, key) {
				wantSubset(t, where+"."+key, object[key], value, ignored)
			}
		}
	case []any:
		list, _ := got.([]any)
		if len(list) != len(want) {
			t.Errorf("%s has %d elements, want %d", where, len(list), len(want))
			return
		}
		for i := range want {
			wantSubset(t, fmt.Sprintf("%s[%d]", where, i), list[i], want[i], ignored)
		}
	default:
		if got != want && (got != nil || want != "") {
			t.Errorf("%s = %v, want %v", where, got, want)
		}
	}
}

func extractTarGz(dir string, archive []byte) error {
	z, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		return err
	}
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		content, err := io.ReadAll(r)
		if err != nil {
			return err
		}
		if name := path.Join(dir, h.Name); h.Typeflag == tar.TypeDir {
			err = os.MkdirAll(name, 0o700)
		} else {
			err = os.WriteFile(name, content, 0o600)
		}
		if err != nil {
			return err
		}
	}
}
