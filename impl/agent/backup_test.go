package agent_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/agent"
	"tribune/impl/cli"
	"tribune/impl/config"
	"tribune/sim/simdisk"
)

// wantCommand runs a command line on the machine, and checks its exit status and substrings of its output.
func (m machine) wantCommand(line string, status int, wants ...string) {
	m.Helper()
	var out strings.Builder
	env := cli.Env{Stdout: &out, Stderr: &out, Signals: func(ctx context.Context) (context.Context, func() cli.Signal) {
		return ctx, nil
	}}
	m.labMachine.Enter()
	got := cli.Run(env, strings.Fields(line))
	if got != status || slices.ContainsFunc(wants, func(s string) bool { return !strings.Contains(out.String(), s) }) {
		m.Fatalf("tribune %s: status %d, output:\n%s\nwant status %d and %q", line, got, &out, status, wants)
	}
}

func (m machine) putFile(name string, content []byte) {
	m.Helper()
	m.labMachine.Enter()
	if err := os.WriteFile(name, content, 0o600); err != nil {
		m.Fatal(err)
	}
}

func consulSnapshot(t *testing.T, name string) []byte {
	t.Helper()
	b, err := os.ReadFile("../backup/snapshot/testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestSnapshotThroughEveryAgent(t *testing.T) {
	inWorld(t, func(w world) {
		machines, agents := w.startServers(3)
		machines = append(machines, w.machine(9))
		agents = append(agents, machines[3].start(joinServers(3, false)))
		machines[3].waitReady(agents[3])
		large := make([]byte, 300<<10) // makes a snapshot span several RPC messages and raft log entries
		rand.Read(large)
		machines[0].wantBody(agents[0], "PUT", "/v1/kv/large", string(large), "true")
		time.Sleep(5 * time.Second)
		for i, m := range machines {
			a := agents[i]
			defer w.close(a)
			m.wantCommand("snapshot save -stale -append-filename dc /a.snap", 0, "Saved and verified snapshot to index")
			m.wantCommand("snapshot inspect -verify /a-dc1.snap", 0, "keys: 2")
			_, snap, _ := m.request(a, "GET", "/v1/snapshot", "")
			m.wantBody(a, "DELETE", "/v1/kv/large", "", "true")
			for body, want := range map[string]string{
				snap[:len(snap)/2]:  "failed to read snapshot file: failed to read or write snapshot data: unexpected EOF",
				"x" + string(large): "failed to decompress snapshot: gzip: invalid header",
			} {
				if status, got, err := m.request(a, "PUT", "/v1/snapshot", body); status != 500 || got != want {
					w.Errorf("PUT /v1/snapshot = %d %q, %v; want 500 %q", status, got, err, want)
				}
			}
			m.wantCommand("snapshot compare /a-dc1.snap", 2, "Missing keys:\n  large\n")
			m.wantCommand("snapshot restore /a-dc1.snap", 0, "Restored snapshot")
			m.wantCommand("snapshot compare /a-dc1.snap", 0, "0 missing, 0 different")
			m.wantCommand("snapshot save -datacenter nowhere /a-dc1.snap", 1, "No path to datacenter")
			m.wantCommand("snapshot decode /a-dc1.snap", 0, `"Key":"large"`) // the failed save did not change the file
			time.Sleep(time.Second)
		}
	})
}

func TestSlowRestoreInAnotherDatacenter(t *testing.T) {
	inWorld(t, func(w world) {
		local, remote := w.machine(1), w.machine(2)
		a, b := local.start(), remote.start(func(c *config.Config) { c.Datacenter = "dc2" })
		defer w.close(a)
		defer w.close(b)
		remote.waitReady(b)
		local.wantCommand("join -wan 10.0.0.2", 0)
		time.Sleep(5 * time.Second)
		_, saved, _ := local.request(a, "GET", "/v1/snapshot?dc=dc2", "")
		remote.wantBody(b, "DELETE", "/v1/kv/ready", "", "true")
		body, send := io.Pipe()
		go func() {
			io.WriteString(send, saved[:100])
			time.Sleep(3 * time.Minute) // longer than the timeout of an ordinary request
			io.WriteString(send, saved[100:])
			send.Close()
		}()
		if err := local.client(a).Snapshot().Restore(&capi.WriteOptions{Datacenter: "dc2"}, body); err != nil {
			w.Fatalf("Restore: %v", err)
		}
		remote.wantCommand("kv get ready", 0)
		local.wantCommand("kv get ready", 1, "No key exists")
	})
}

func TestRestoreReachesWatchersAndAgents(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		defer w.close(a)
		m.waitReady(a)
		m.wantBody(a, "PUT", "/v1/kv/k", "saved", "true")
		m.wantCommand("snapshot save /a.snap", 0)
		m.wantBody(a, "PUT", "/v1/kv/k", "newer", "true")
		m.wantCommand("services register -name web", 0)
		get := func(index uint64) (pair *capi.KVPair, next uint64, timedOut bool) {
			start := time.Now()
			pair, meta, err := m.client(a).KV().Get("k", &capi.QueryOptions{WaitIndex: index, WaitTime: 5 * time.Second})
			if err != nil {
				w.Errorf("Get: %v", err)
				return &capi.KVPair{}, 0, false
			}
			return pair, meta.LastIndex, time.Since(start) >= 5*time.Second
		}
		_, lastIndex, _ := get(0)
		watch := func() {
			if pair, index, timedOut := get(lastIndex); string(pair.Value) != "saved" || index <= lastIndex || timedOut {
				w.Errorf("Get(k, WaitIndex %d) = %q at index %d, timed out %t; want \"saved\", higher index, false",
					lastIndex, pair.Value, index, timedOut)
			}
		}
		var wg sync.WaitGroup
		wg.Go(watch)
		time.Sleep(time.Second)
		m.wantCommand("snapshot restore /a.snap", 0)
		wg.Wait()
		watch() // a watcher that was between two requests
		w.awaitHealth(2*time.Second, m.client(a), "web", "m1=passing")

		pair, index, _ := get(0)
		if index != pair.ModifyIndex {
			w.Errorf("Get(k) without WaitIndex: index = %d, want the ModifyIndex %d", index, pair.ModifyIndex)
		}
		_, raisedIndex, _ := get(lastIndex)
		for _, index := range []uint64{index, raisedIndex} {
			if _, next, timedOut := get(index); !timedOut || next != index {
				w.Errorf("Get(k, WaitIndex %d): index %d, timed out %t; want a timeout and the same index",
					index, next, timedOut)
			}
		}
	})
}

func TestMigrateKeepsLocksDuringGracePeriod(t *testing.T) {
	fixture := consulSnapshot(t, "consul-1.21.4.snap")
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		m.putFile("/c.snap", fixture)
		m.wantCommand("migrate check /c.snap", 0, "keys: 9", "ConnectCA records: 1", "telemetry.consul_compatible")
		m.wantCommand("migrate compare /c.snap", 2)
		m.wantCommand("migrate load -grace 4m /c.snap", 0, "Loaded.")
		m.wantCommand("migrate load /c.snap", 1, "has data that would be replaced (keys: 9,")
		w.close(a)
		a = m.start()
		defer w.close(a)
		m.waitReady(a)
		if pair, _, err := m.client(a).KV().Get("ready", nil); err != nil || pair.CreateIndex <= 45 {
			w.Errorf("Get(ready) = %+v, %v; want a CreateIndex above the snapshot's index 45", pair, err)
		}
		time.Sleep(3*time.Minute + 50*time.Second)
		m.wantCommand("migrate compare -from /c.snap", 0, "0 missing, 0 different")
		time.Sleep(3 * time.Minute) // the lock holder's node never joins
		m.wantCommand("migrate compare /c.snap", 2, "Different keys:\n  lock/leader\nAdded")
	})
}

func TestMigrateRefusesConflicts(t *testing.T) {
	fixture := consulSnapshot(t, "consul-1.7.3-acl.snap")
	inWorld(t, func(w world) {
		m := w.machine(1)
		defer w.close(m.start(func(c *config.Config) { c.NodeName = "old" }))
		time.Sleep(5 * time.Second)
		m.putFile("/c.snap", fixture)
		m.wantCommand("migrate load /c.snap", 1, "set acl.enabled", `agent "old" has a different node ID`)
		m.wantCommand("kv get app/a", 1, "No key exists")
		m.wantCommand("migrate load -force /c.snap", 0)
		m.wantCommand("kv get app/a", 0)
	})
}

func TestRecoverLostMajority(t *testing.T) {
	inWorld(t, func(w world) {
		machines, agents := w.startServers(3)
		m := machines[0]
		m.waitReady(agents[0])
		time.Sleep(5 * time.Second)
		w.close(agents[1])
		w.close(agents[2])
		time.Sleep(30 * time.Second)
		m.wantCommand("kv get ready", 1, "No cluster leader: no majority", "1 of 3 voters", "tribune recover")
		m.wantCommand("snapshot save -stale /stale.snap", 0)
		m.wantCommand("recover /var/tribune", 1, "the server must be stopped")
		w.close(agents[0])
		m.wantCommand("recover /var", 1, "not the data directory of a server")
		m.wantCommand("recover -save /disk.snap /var/tribune", 0, "may be lost", "10.0.0.2:8300", "No data directory was changed")
		m.wantCommand("snapshot inspect -verify /disk.snap", 0, "keys: 1")
		m.wantCommand("recover -write /var/tribune", 0, "Wrote /var/tribune/raft/peers.json")
		for i, other := range machines {
			if i > 0 {
				if err := other.disk.RemoveAll("/var/tribune/raft"); err != nil {
					w.Fatal(err)
				}
			}
			agents[i] = other.start(joinServers(3, true))
			defer w.close(agents[i])
		}
		time.Sleep(30 * time.Second)
		m.wantCommand("snapshot compare /disk.snap", 0)
		m.wantCommand("snapshot compare /stale.snap", 0)
		if got := m.gaugeValue(agents[0], "consul_autopilot_failure_tolerance"); got != 1 {
			w.Errorf("failure tolerance after the recovery = %v, want 1", got)
		}
	})
}

func (m machine) gaugeValue(a *agent.Agent, name string) float64 {
	m.Helper()
	family := m.scrape(a)[name]
	if family == nil {
		m.Fatalf("metric %s is missing", name)
	}
	return family.Metric[0].GetGauge().GetValue()
}

func withScheduledSnapshots(c *config.Config) {
	c.Snapshots = config.Snapshots{Interval: 10 * time.Second, Keep: 2, Path: "/backups"}
}

func TestScheduledSnapshots(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start(withScheduledSnapshots)
		m.waitReady(a)
		m.putFile("/backups/manual.snap", nil)
		m.putFile("/backups/dc1-m1-19990101T000000Z.snap.unverified", nil)
		wantSnapshots := func(minAge, maxAge float64) {
			w.Helper()
			files, _ := filepath.Glob("/backups/[^.]*")
			if len(files) != 3 || files[2] != "/backups/manual.snap" {
				w.Fatalf("/backups has %q, want two scheduled snapshots and manual.snap", files)
			}
			m.wantCommand("snapshot inspect -verify "+files[1], 0, "keys: 1")
			if age := m.gaugeValue(a, "consul_snapshot_age_seconds"); age < minAge || age > maxAge {
				w.Errorf("consul_snapshot_age_seconds = %v, want %v to %v", age, minAge, maxAge)
			}
		}
		time.Sleep(time.Minute)
		wantSnapshots(0, 11)
		heal := m.failDisk("rename", syscall.ENOSPC)
		time.Sleep(time.Minute)
		wantSnapshots(60, 71)
		heal()
		w.close(a)
		a = m.start(withScheduledSnapshots)
		defer w.close(a)
		wantSnapshots(60, 75)
		time.Sleep(15 * time.Second)
		wantSnapshots(0, 11)
	})
}

// clusterRecord is the file in which the server of machine 1 notes the cluster of its scheduled snapshots.
const clusterRecord = "/backups/.dc1-m1-cluster"

// withNewDisk gives a server an empty data directory.
func withNewDisk(c *config.Config) { c.DataDir = "/new" }

// backUpKey runs a server until its scheduled snapshots have a key, and returns the newest of them.
func (m machine) backUpKey() string {
	m.Helper()
	a := m.start(withScheduledSnapshots)
	m.waitReady(a)
	m.wantBody(a, "PUT", "/v1/kv/precious", "1", "true")
	time.Sleep(time.Minute)
	m.close(a)
	files, _ := filepath.Glob("/backups/*.snap")
	return slices.Max(files)
}

// wantBackups checks that there are two scheduled snapshots, and those of former clusters.
func (m machine) wantBackups(former ...string) {
	m.Helper()
	scheduled, _ := filepath.Glob("/backups/*Z.snap")
	kept, _ := filepath.Glob("/backups/*.former.snap")
	if len(scheduled) != 2 || !slices.Equal(kept, former) {
		m.Fatalf("/backups has %q and %q, want two scheduled snapshots and %q", scheduled, kept, former)
	}
}

func TestLastSnapshotOfLostClusterIsKept(t *testing.T) {
	for _, c := range []struct {
		name                               string
		noRecord, stuckRecord, noHardLinks bool
	}{
		{name: "with a record"},
		{name: "without a record", noRecord: true},
		{name: "record cannot be replaced", stuckRecord: true},
		{name: "without hard links", noHardLinks: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w world) {
				m := w.machine(1)
				last := m.backUpKey()
				kept := strings.TrimSuffix(last, ".snap") + ".former.snap"
				heal := func() {}
				switch {
				case c.noRecord:
					w.must(os.Remove(clusterRecord))
				case c.stuckRecord:
					heal = m.disk.Fail(simdisk.FailRule{Op: "rename", Glob: "*-cluster.tmp", Err: syscall.EPERM})
				case c.noHardLinks: // for the disk, a link opens its new name
					heal = m.disk.Fail(simdisk.FailRule{Op: "open", Glob: "*.former.snap", Err: syscall.EPERM})
				}
				a := m.start(withScheduledSnapshots, withNewDisk)
				time.Sleep(15 * time.Second) // for one snapshot
				if _, err := os.Stat(last); err != nil && !c.noHardLinks {
					w.Errorf("Stat(%s) after one more snapshot = %v, want it to keep that name", last, err)
				}
				time.Sleep(time.Minute)
				if age := m.gaugeValue(a, "consul_snapshot_age_seconds"); age > 11 {
					w.Errorf("consul_snapshot_age_seconds = %v, want at most 11", age)
				}
				w.close(a)
				heal()
				m.wantBackups(kept)
				m.wantCommand("snapshot decode "+kept, 0, "precious")
			})
		})
	}
}

func TestRestartsKeepNoFurtherSnapshot(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		m.backUpKey()
		m.backUpKey()
		m.wantBackups()
		w.must(os.Remove(clusterRecord)) // as before an upgrade
		m.backUpKey()
		m.wantBackups()
	})
}

func TestDebugArchiveOmitsTokenAndPassword(t *testing.T) {
	const token, password = "aaaaaaaa-bbbb-cccc-dddd-eeeeeeeeeeee", "hunter2"
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start(func(c *config.Config) { c.NodeMeta = map[string]string{"db_password": password, "rack": "r7"} })
		defer w.close(a)
		m.waitReady(a)
		time.AfterFunc(3*time.Second, func() {
			m.request(a, "PUT", "/v1/kv/logged?token="+token, password)
			m.request(a, "GET", "/v1/query/"+token, "")
		})
		m.wantCommand("debug -capture disk", 1, "target not found: disk")
		m.wantCommand("debug -duration 10s -interval 5s -output /d", 0, "enable_debug", "Saved debug archive: /d.tar.gz")
		m.wantCommand("debug -output /d", 1, "already exists")
		compressed, _ := os.ReadFile("/d.tar.gz")
		reader, err := gzip.NewReader(bytes.NewReader(compressed))
		if err != nil {
			w.Fatal(err)
		}
		content, _ := io.ReadAll(reader)
		for text, want := range map[string]bool{
			"d/index.json": true, "d/host.json": true, "d/members.json": true, "d/listpeers.json": true,
			"consul.raft.apply": true, `"r7"`: true, "/v1/kv/logged": true, a.Config().NodeID: true,
			token: false, password: false,
		} {
			if got := bytes.Contains(content, []byte(text)); got != want {
				w.Errorf("the archive contains %q: %t, want %t", text, got, want)
			}
		}
	})
}

func TestRestoreWithACLs(t *testing.T) {
	const consulReader = "11111111-1111-1111-1111-111111111111"
	withoutACL, withACL := consulSnapshot(t, "consul-1.21.4.snap"), consulSnapshot(t, "consul-1.7.3-acl.snap")
	withACLs(t, func(w *aclWorld) {
		s := w.server(1)
		revoked := s.grant("backup", `acl = "write"`)
		body, send := io.Pipe()
		time.AfterFunc(time.Second, func() {
			s.expect(root, "DELETE /v1/acl/policy/"+revoked.ID, 200, "")
			send.Write(withACL)
			send.Close()
		})
		err := s.client(s.agent).Snapshot().Restore(&capi.WriteOptions{Token: revoked.SecretID}, body)
		if !strings.Contains(fmt.Sprint(err), "Permission denied") {
			w.Errorf("Restore with a permission that was revoked during the upload: %v, want a denial", err)
		}
		s.expectDenied(revoked.SecretID, "GET /v1/snapshot?stale", `'acl:write'`)

		s.expect(root, "PUT /v1/snapshot "+string(withoutACL), 200, "")
		s.expect(anonymous, "PUT /v1/acl/bootstrap", 403, "no longer allowed")

		s.expect(root, "PUT /v1/snapshot "+string(withACL), 200, "")
		s.expect(anonymous, "PUT /v1/acl/bootstrap", 403, "no longer allowed")
		s.expect(revoked.SecretID, "GET /v1/kv/app/a", 403, "ACL not found")
		s.expect(consulReader, "GET /v1/kv/app/a?raw", 200, "1")
		s.expectDenied(consulReader, "GET /v1/kv/secret", `'key:read' on "secret"`)

		time.Sleep(5 * time.Second) // the leader creates the built-in policy that Consul 1.7.3 lacks
		s.expect("root", "GET /v1/acl/policies", 200, "builtin/global-read-only")
	})
}

func TestGracePeriodAppliesOnlyToRestoredSessions(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		defer w.close(a)
		m.waitReady(a)
		time.Sleep(time.Second) // the leader registers its node
		m.request(a, "PUT", "/v1/session/create", `{"Name": "restored", "TTL": "10s"}`)
		m.wantCommand("snapshot save /a.snap", 0)
		m.wantCommand("snapshot restore -grace 1m /a.snap", 0)
		m.request(a, "PUT", "/v1/session/create", `{"Name": "new", "TTL": "10s"}`)
		for i, want := range []int{2, 1, 0} {
			if got, _, err := m.client(a).Session().List(nil); len(got) != want || err != nil {
				w.Errorf("len(Session().List()) after %d min = %d, %v; want %d", i, len(got), err, want)
			}
			time.Sleep(time.Minute)
		}
	})
}
