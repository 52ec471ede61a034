package agent_test

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/fault"
	"tribune/impl/internal/encryption/tlstest"
	"tribune/impl/internal/replicas"
	"tribune/impl/kv"
	"tribune/impl/rpc"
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
		entry.Flags ^= 1
	})
}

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
		s2.flipBit("private/a")
		s2.flipBit("public/a")
		s3.wantVerdicts(root, "s1 differs kv private/a, s2 agrees, s3 agrees")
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
