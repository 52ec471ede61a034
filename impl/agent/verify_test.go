package agent_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"math"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/config"
	"tribune/impl/fsm/kv"
	"tribune/impl/pki/tlstest"
	"tribune/impl/rpc"
	"tribune/impl/server/replicas"
	"tribune/internal/testenv"
)

const verifyRoute = "GET /v1/operator/raft/verify"

// votersWithKeys starts the voters s1 to s3, of which s1 leads, and writes the keys "private/a" and "public/a".
func (w *aclWorld) votersWithKeys(settings ...string) (s1, s2, s3 aclAgent) {
	start := func(i int, role string) aclAgent {
		own := fmt.Sprintf(`node_name = "s%d" autopilot { cleanup_dead_servers = false server_stabilization_time = "1s" }`, i)
		return w.server(i, slices.Concat(settings, []string{own, role})...)
	}
	s1, s2, s3 = start(1, "bootstrap_expect = 1"), start(2, joinServer1), start(3, joinServer1)
	s1.await(time.Minute, "GET /v1/operator/autopilot/health", `"FailureTolerance":1`)
	s1.admin("PUT /v1/kv/private/a 1")
	s1.admin("PUT /v1/kv/public/a 1")
	time.Sleep(time.Second)
	return s1, s2, s3
}

// flipBit damages a key in the memory of one server. A second call repairs it.
func (s aclAgent) flipBit(key string) {
	s.agent.Server().Raft().Capture(func(uint64) {
		_, entry, err := kv.Get(s.agent.Server().ReadState(), nil, key)
		if err != nil || entry == nil {
			s.Errorf("kv.Get(%s) = %v, %v; want an entry", key, entry, err)
			return
		}
		flipLowestBit(&entry.Flags)
	})
}

// flipLowestBit is hidden from the race detector: like a fault of the memory, it changes a row that rounds read without a lock.
//
//go:norace
func flipLowestBit(word *uint64) { *word ^= 1 }

// wantVerdicts compares the servers. want has the name, status, tables and key of each.
func (s aclAgent) wantVerdicts(secret, want string) {
	s.Helper()
	var report api.RaftVerification
	body := s.expect(secret, verifyRoute+"?stale", 200, "").body
	_ = json.Unmarshal([]byte(body), &report) // compared below
	var verdicts []string
	for _, v := range report.Servers {
		verdicts = append(verdicts, strings.TrimSpace(strings.Join(slices.Concat([]string{v.Node, v.Status}, v.Tables, []string{v.Key}), " ")))
	}
	if strings.Join(verdicts, ", ") != want {
		s.Errorf("%s = %s, want %s", verifyRoute, body, want)
	}
}

func (s aclAgent) wantVerifyGauges(differing, skipped int) {
	s.Helper()
	const metrics = "GET /v1/agent/metrics?format=prometheus"
	s.expect(root, metrics, 200, fmt.Sprintf("\nconsul_raft_verify_differing %d\n", differing))
	s.expect(root, metrics, 200, fmt.Sprintf("\nconsul_raft_verify_skipped %d\n", skipped))
}

// wantAlarm checks that a leader has logged a difference, with an attribute. Operators and the checks of scenarios search for these words.
func (l *agentLog) wantAlarm(t *testing.T, attribute string) {
	t.Helper()
	const alarm = "holds different data"
	l.mu.Lock()
	defer l.mu.Unlock()
	for line := range strings.Lines(l.text.String()) {
		if strings.Contains(line, alarm) && slices.Contains(strings.Fields(line), attribute) {
			return
		}
	}
	t.Errorf("the leader's log has no line with %q and %s:\n%s", alarm, attribute, &l.text)
}

func TestVerifyNamesServerAndReadableKey(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		ca := tlstest.NewCA(w.T)
		for i := 1; i <= 3; i++ {
			w.machine(i).installCerts(ca, ca.Issue(serverName))
		}
		s1, s2, s3 := w.votersWithKeys(strictTLS)
		operator := s1.grant("operator", `operator = "read"`).SecretID
		public := s1.grant("public", `operator = "read" key_prefix "public/" { policy = "read" }`).SecretID
		s2.wantVerdicts(root, "s1 agrees, s2 agrees, s3 agrees")
		s3.flipBit("private/a")
		s3.flipBit("public/a")
		var wg sync.WaitGroup // the callers share a round
		wg.Go(func() { s2.wantVerdicts(root, "s1 agrees, s2 agrees, s3 differs kv private/a") })
		wg.Go(func() { s2.wantVerdicts(public, "s1 agrees, s2 agrees, s3 differs kv public/a") })
		wg.Go(func() { s2.wantVerdicts(operator, "s1 agrees, s2 agrees, s3 differs kv") })
		wg.Wait()
		w.warnings[s1.agent].wantAlarm(w.T, "server=s3")
		s2.flipBit("private/a")
		s2.flipBit("public/a")
		s3.wantVerdicts(root, "s1 differs kv private/a, s2 agrees, s3 agrees")
		s2.flipBit("private/a")
		s3.wantVerdicts(root, "s1 disputed, s2 disputed kv public/a, s3 disputed kv private/a")
		w.warnings[s1.agent].wantAlarm(w.T, "servers=s1,s2,s3")
	})
}

func TestVerifyNamesOnlyKeysThatTheTokenMayList(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s1, s2, s3 := w.votersWithKeys(`acl { enable_key_list_policy = true }`)
		const rules = `operator = "read" key_prefix "" { policy = "read" }`
		reader := s1.grant("reader", rules).SecretID
		lister := s1.grant("lister", rules+` key_prefix "public/" { policy = "list" }`).SecretID
		s3.flipBit("private/a")
		s3.flipBit("public/a")
		s2.wantVerdicts(reader, "s1 agrees, s2 agrees, s3 differs kv")
		s2.wantVerdicts(lister, "s1 agrees, s2 agrees, s3 differs kv public/a")
	})
}

func TestVerifyGaugesOutlastLeader(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s1, s2, s3 := w.votersWithKeys(`raft_verify_interval = "2s"`)
		s3.flipBit("public/a")
		time.Sleep(3 * time.Second)
		s1.wantVerifyGauges(1, 0)
		s3.labMachine.Cut()
		s1.admin("POST /v1/operator/raft/transfer-leader?id=%s", s2.agent.Server().Raft().ID())
		time.Sleep(time.Second)
		s2.wantVerifyGauges(1, 0) // before its first round
		time.Sleep(10 * time.Second)
		s1.wantVerifyGauges(0, 0)
		s2.wantVerifyGauges(1, 1)
	})
}

func TestVerifyIntervals(t *testing.T) {
	for interval, wantRounds := range map[string]int{"0s": 0, "10m": 1, "25s": 2} {
		withACLs(t, func(w *aclWorld) {
			s := w.server(1, fmt.Sprintf("raft_verify_interval = %q", interval))
			time.Sleep(55 * time.Second)
			if got := s.verifyRounds(); got != wantRounds {
				w.Errorf("with raft_verify_interval = %s, a leader runs %d rounds in its first minute, want %d", interval, got, wantRounds)
			}
		})
	}
}

// verifyRounds returns how often a server was asked for its digest.
func (s aclAgent) verifyRounds() (n int) {
	body := s.expect(root, "GET /v1/agent/metrics?format=prometheus", 200, "").body
	_, after, _ := strings.Cut(body, `consul_rpc_handled{method="Raft.VerifyDigest"} `)
	_, _ = fmt.Sscan(after, &n) // an absent counter is 0
	return n
}

func TestVerifyUnderWritesIsCompleteAndPaced(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s1, s2, _ := w.votersWithKeys(`raft_verify_interval = "0s"`)
		const seconds = 4
		end := time.Now().Add(seconds * time.Second)
		var wg sync.WaitGroup
		for i := range 4 {
			wg.Go(func() {
				for time.Now().Before(end) {
					s2.wantVerdicts(root, "s1 agrees, s2 agrees, s3 agrees")
					for range 5 * i { // so that the callers arrive at different times
						s1.admin("PUT /v1/kv/load/%d", i)
					}
				}
			})
			wg.Go(func() {
				for ; time.Now().Before(end); time.Sleep(40 * time.Millisecond) {
					s1.admin("PUT /v1/kv/steady/%d", i)
				}
			})
		}
		wg.Wait()
		if rounds := s1.verifyRounds(); rounds > seconds+2 {
			w.Errorf("four callers cause %d rounds in %d s, want one a second", rounds, seconds)
		}
	})
}

func TestClientAgentWaitsForSlowVerify(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s1, _, _ := w.votersWithKeys(`raft_verify_interval = "0s" disable_coordinates = true`)
		client := w.client(4, `disable_coordinates = true`, fmt.Sprintf(`acl { tokens { agent = %q } }`, root))
		client.await(time.Minute, "GET /v1/kv/public/a", "public/a")
		time.Sleep(5 * time.Second) // until it has registered itself
		s1.labMachine.Enter()
		var wg sync.WaitGroup
		wg.Go(func() { // a round of 9 s, and so a pause of 18 s
			s1.agent.Server().Raft().Capture(func(uint64) { time.Sleep(9 * time.Second) })
		})
		time.Sleep(time.Millisecond)
		s1.wantVerdicts(root, "s1 agrees, s2 agrees, s3 agrees")
		wg.Wait()
		began := time.Now()
		client.wantVerdicts(root, "s1 agrees, s2 agrees, s3 agrees")
		if waited := time.Since(began); waited < 16*time.Second {
			w.Errorf("%s waits %v after a round of 9s, want longer than the timeout of other reads", verifyRoute, waited)
		}
		client.expect(root, "GET /v1/agent/metrics?format=prometheus", 200, "\nconsul_client_rpc_failed 0\n")
	})
}

// TestVerifyRequestsOfStranger sends the requests between servers from another machine, as anybody can without TLS.
func TestVerifyRequestsOfStranger(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		const address = "10.0.0.1:8300"
		s := w.server(1, `raft_verify_interval = "0s"`)
		s.admin("PUT /v1/kv/private/a 1")
		operator := s.grant("operator", `operator = "read"`).SecretID
		w.machine(2).labMachine.Enter()
		client := rpc.NewClient()
		defer client.Close()
		begin := func(round uint64) uint64 {
			req := replicas.BeginRequest{Round: round, ID: s.agent.Server().Raft().ID()}
			beginning, err := rpc.Call[replicas.Beginning](w.Context(), client, address, "Raft.VerifyBegin", req)
			w.must(err)
			return beginning.Index
		}
		digest := func(round, index uint64) error {
			req := replicas.DigestRequest{Round: round, Index: index}
			_, err := rpc.Call[replicas.Digest](w.Context(), client, address, "Raft.VerifyDigest", req)
			return err
		}

		index := begin(1)
		w.must(digest(1, index))
		if err := digest(1, index); err == nil {
			w.Error("a second Raft.VerifyDigest in one round succeeded, want an error")
		}
		for _, c := range []struct {
			secret     string
			wantRows   int
			wantDenied bool
		}{{anonymous, 0, true}, {unknownSecret, 0, true}, {operator, 0, false}, {root, 1, false}} {
			req := replicas.RowsRequest{Round: 1, QueryOptions: api.QueryOptions{Token: c.secret}}
			rows, err := rpc.Call[[]replicas.Row](w.Context(), client, address, "Raft.VerifyRows", req)
			if len(rows) != c.wantRows || (fault.Of(err) == fault.Denied) != c.wantDenied {
				w.Errorf("Raft.VerifyRows with token %q = %v, %v; want %d rows, denied: %t", c.secret, rows, err, c.wantRows, c.wantDenied)
			}
		}

		for name, keepBusy := range map[string]func(round uint64){
			"an abandoned round":        func(uint64) { time.Sleep(3 * time.Second) },
			"an index that never comes": func(round uint64) { _ = digest(round, math.MaxUint64) },
		} {
			begin(2)
			began := time.Now()
			keepBusy(2)
			busy := time.Since(began)
			begin(3)
			if rest := time.Since(began) - busy; rest < busy*9/10 {
				w.Errorf("after recording for %v in %s, the server rests for %v, want as long", busy, name, rest)
			}
		}
		s.expect(root, verifyRoute, 200, `"agrees"`)
	})
}

// An incident is a site in which the disk of s1 was set back to a copy. The server sN runs at 127.0.0.N. The methods are the steps
// of "Replace a server whose data differ" in docs/agent/runbook.md.
type incident struct {
	site
	log *agentLog // of all servers
}

// inIncident lets a site grow from s1 to three servers, of which s2 leads and writes "theirs". Meanwhile a copy of the first
// disk leads alone, and writes "own" in the same term. That disk then replaces the one of s1, which is left stopped.
func inIncident(t *testing.T, f func(i incident)) {
	inSite(t, func(s site) {
		i := incident{s, &agentLog{}}
		i.start(1, singleServer).await(time.Minute, "PUT /v1/kv/both", "true")
		time.Sleep(time.Second)
		s.must(os.CopyFS("/data/copy", os.DirFS("/data/s1")))
		i.start(2, joinThree)
		i.start(3, joinThree)
		i.awaitVoters(1, 3)
		i.makeLeader(2)
		for range 30 { // so that the cluster's log is the longer one
			s.running["s2"].admin("PUT /v1/kv/theirs 1")
		}
		s.crash("s1")
		alone := s.run("s1", 9, singleServer, `data_dir = "/data/copy"`)
		alone.await(time.Minute, "PUT /v1/kv/own 1", "true")
		for range 20 { // beyond the entry with which s2 began its term
			alone.admin("PUT /v1/kv/own 1")
		}
		s.crash("s1")
		s.must(os.RemoveAll("/data/s1"))
		s.must(os.Rename("/data/copy", "/data/s1"))
		f(i)
	})
}

func (i incident) start(n int, settings ...string) aclAgent {
	i.Helper()
	const keepVoters = `server = true autopilot { cleanup_dead_servers = false server_stabilization_time = "1s" }`
	log := slog.NewTextHandler(i.log, &slog.HandlerOptions{Level: slog.LevelError})
	return i.runLogging(fmt.Sprint("s", n), n, log, func(*config.Config) {}, append(settings, keepVoters)...)
}

// rejoin starts s1 on the copy, and waits until it follows s2 with other data.
func (i incident) rejoin() {
	i.Helper()
	i.start(1, singleServer).admin("PUT /v1/agent/join/127.0.0.2")
	i.awaitVerdicts(2, "differs agrees agrees")
}

func (i incident) server(n int) aclAgent { return i.running[fmt.Sprint("s", n)] }

// command runs a command at server n. Its flags end where its arguments begin.
func (i incident) command(n int, nameAndFlags, arguments string, status int, wants ...string) {
	i.Helper()
	i.wantCommand(fmt.Sprintf("%s -http-addr 127.0.0.%d:8500 %s", nameAndFlags, n, arguments), status, wants...)
}

// voters returns the voters that server n lists.
func (i incident) voters(n int) []api.RaftServer {
	var group api.RaftConfiguration
	_ = json.Unmarshal([]byte(i.server(n).send(root, "GET /v1/operator/raft/configuration").body), &group) // none without a leader
	return slices.DeleteFunc(group.Servers, func(s api.RaftServer) bool { return !s.Voter })
}

// awaitVoters allows for a running server that was removed: the leader adds it again within a minute, and promotes it after that.
func (i incident) awaitVoters(n, want int) {
	i.Helper()
	i.eventually(2*time.Minute, func() error {
		if got := i.voters(n); len(got) != want {
			return fmt.Errorf("s%d lists the voters %v, want %d", n, got, want)
		}
		return nil
	})
}

// awaitVerdicts is steps 1 and 5. want has the status of each server, in the order of their names.
func (i incident) awaitVerdicts(n int, want string) {
	i.Helper()
	i.eventually(time.Minute, func() error {
		var report api.RaftVerification
		body := i.server(n).send(root, verifyRoute).body
		_ = json.Unmarshal([]byte(body), &report) // compared below
		var statuses []string
		for _, s := range report.Servers {
			statuses = append(statuses, s.Status)
		}
		if strings.Join(statuses, " ") != want {
			return fmt.Errorf("%s = %s, want %s", verifyRoute, body, want)
		}
		return nil
	})
}

// makeLeader is step 2.
func (i incident) makeLeader(n int) {
	i.Helper()
	for _, v := range i.voters(n) {
		if v.Node == fmt.Sprint("s", n) && !v.Leader {
			i.command(n, "operator raft transfer-leader -id "+v.ID, "", 0)
		}
	}
}

// removeLost is the beginning of step 3, for s3.
func (i incident) removeLost(leader int) {
	i.Helper()
	i.command(leader, "force-leave", "s3", 0)
	i.awaitVoters(leader, 2)
}

// replace is the rest of step 3, and step 4.
func (i incident) replace(n, leader int) {
	i.Helper()
	name := fmt.Sprint("s", n)
	voters := i.voters(leader)
	isVoter := slices.ContainsFunc(voters, func(v api.RaftServer) bool { return v.Node == name })
	if isVoter && len(voters) == 2 {
		i.command(n, "leave", "", 0)
		i.awaitVoters(leader, 1)
	}
	i.crash(name)
	time.Sleep(10 * time.Second) // an operator is slower than raft's timeout
	i.wantCommand(fmt.Sprintf("recover -save /%s.snap /data/%[1]s", name), 0)
	i.must(os.Rename("/data/"+name+"/raft", "/data/raft-of-"+name))
	i.start(n, joinThree)
}

// writeBack is step 6, for a key that only server n had.
func (i incident) writeBack(n, leader int, key string) {
	i.Helper()
	snapshot := fmt.Sprintf("/s%d.snap", n)
	i.command(leader, "snapshot compare -all", snapshot, 2, "Missing", key)
	i.wantCommand("snapshot decode "+snapshot, 0, fmt.Sprintf(`"Key":%q`, key), `"Value":"MQ=="`)
	i.command(leader, "kv put -base64", key+" MQ==", 0)
	for _, key := range []string{"own", "theirs"} {
		i.server(n).await(time.Second, "GET /v1/kv/"+key+"?raw&stale", "1")
	}
}

// teachGroup lets s1 learn that it has peers, which its copied log does not say. Any change of the raft group does that.
func (i incident) teachGroup() {
	i.Helper()
	i.command(2, "operator raft remove-peer -address 127.0.0.3:8300", "", 0)
	i.awaitVoters(2, 3)
}

func TestLongRunbookReplacesAServerWhoseDataDiffer(t *testing.T) {
	testenv.Long(t)
	const allAgree = "agrees agrees agrees"
	for _, c := range []struct {
		name   string
		follow func(i incident)
	}{
		{"a follower differs", func(i incident) {
			i.rejoin()
			i.log.wantAlarm(i.T, "server=s1")
			i.replace(1, 2)
			i.awaitVerdicts(2, allAgree)
			i.writeBack(1, 2, "own")
		}},
		{"the leader differs", func(i incident) {
			i.rejoin()
			i.teachGroup()
			i.makeLeader(1)
			i.awaitVerdicts(2, "differs agrees agrees")
			i.makeLeader(3)
			i.replace(1, 3)
			i.awaitVerdicts(3, allAgree)
			i.writeBack(1, 3, "own")
		}},
		{"a skipped server returns, and ends the dispute", func(i incident) {
			i.rejoin()
			i.crash("s3")
			i.awaitVerdicts(2, "disputed disputed skipped")
			i.log.wantAlarm(i.T, "servers=s1,s2")
			i.start(3, joinThree)
			i.awaitVerdicts(2, "differs agrees agrees")
			i.replace(1, 2)
			i.awaitVerdicts(2, allAgree)
			i.writeBack(1, 2, "own")
		}},
		{"a skipped server is lost, and the leader's data are kept", func(i incident) {
			i.rejoin()
			i.crash("s3")
			i.awaitVerdicts(2, "disputed disputed skipped")
			i.command(1, "snapshot save -stale", "/candidate1.snap", 0)
			i.command(2, "snapshot save -stale", "/candidate2.snap", 0)
			i.removeLost(2)
			i.replace(1, 2)
			i.awaitVerdicts(2, "agrees agrees")
			i.writeBack(1, 2, "own")
		}},
		{"a skipped server is lost, and the follower's data are kept", func(i incident) {
			i.rejoin()
			i.crash("s3")
			i.awaitVerdicts(2, "disputed disputed skipped")
			i.makeLeader(1)
			i.removeLost(1)
			i.replace(2, 1)
			i.awaitVerdicts(1, "agrees agrees")
			i.server(2).await(time.Second, "GET /v1/kv/own?raw&stale", "1")
		}},
		{"there are only two voters", func(i incident) {
			i.rejoin()
			i.leave("s3")
			i.awaitVerdicts(2, "disputed disputed")
			i.replace(1, 2)
			i.awaitVerdicts(2, "agrees agrees")
			i.writeBack(1, 2, "own")
		}},
		{"a skipped server leads alone", func(i incident) {
			i.command(2, "operator raft remove-peer -address 127.0.0.1:8300", "", 0)
			i.start(1, singleServer, joinThree)
			i.awaitVoters(1, 1)
			i.awaitVerdicts(2, "skipped agrees agrees")
			i.replace(1, 2)
			i.awaitVerdicts(2, allAgree)
			i.writeBack(1, 2, "own")
		}},
	} {
		t.Run(c.name, func(t *testing.T) { inIncident(t, c.follow) })
	}
}
