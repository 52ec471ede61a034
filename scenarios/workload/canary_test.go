package workload

import (
	"bytes"
	"context"
	"io"
	"maps"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	capi "github.com/hashicorp/consul/api"
	"github.com/hashicorp/go-msgpack/v2/codec"

	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/linearizability"
	"tribune/linearizability/raftsafety"
	"tribune/scenarios/cluster"
	"tribune/scenarios/cluster/machine"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/faults"
	"tribune/scenarios/suite/canary"
	"tribune/sim"
	"tribune/sim/nemesis"
)

const (
	second  = time.Second
	minute  = time.Minute
	longAgo = canary.PlantedAt / 2 // longer than any detection time
)

// canaries returns functions that each violate an invariant. A key is the invariant's name, optionally followed by a
// comma and a variant.
func canaries() map[string]func(*run) {
	all := map[string]func(*run){}
	for _, group := range []map[string]func(*run){
		upgradeCanaries(), clientCanaries(), bankCanaries(), lockCanaries(), watchCanaries(), viewerCanaries(),
		serviceCanaries(), dnsCanaries(), wanCanaries(), backupCanaries(), encryptionCanaries(),
		fuzzerCanaries(), agentFuzzerCanaries(), sentinelCanaries(), falseFailureCanaries(), leaveCanaries(), neighborCanaries(),
	} {
		maps.Copy(all, group)
	}
	return all
}

// controls returns functions with correct behaviour, which no invariant may reject.
func controls() map[string]func(*run) {
	all := map[string]func(*run){
		"server that denies what it never held":               denyMarker("s2"),
		"client agent that denies what one server never held": denyMarker("a1"),
		"stale reads through an agent that switches servers": func(r *run) {
			r.Plan.Scenario.Workload.Via = "agents"
			p := &prefixWatcher{watcher: r.blockingClient(), stale: true}
			p.lastSource = p.source()
			p.observe(7, "a=1@7")
			p.observe(6, "")
		},
		"lock that has long been free but was requested only recently": func(r *run) {
			r.programs.lock = slots{name: "lock", limit: 1, lastRelease: r.World.Now() - longAgo, recovered: true}
			r.programs.recordAcquire(&r.programs.lock, newTenure("u1"), r.World.Now()-wakeLimit)
		},
		"claiming the name of an agent that gossip saw as dead": func(r *run) {
			r.Monitor.Suspect("a1")
			(&renamer{Client: r.client()}).handleClaim("a1", nil)
		},
		"service that stayed with a name that another node took": func(r *run) {
			r.renameFrom("a1", claimants{"a1": {"another node": true}})
		},
		"claiming the name of an agent whose death the monitor sees a little later": func(r *run) {
			time.AfterFunc(cluster.CheckInterval, func() { r.Monitor.Suspect("a1") })
			(&renamer{Client: r.client()}).handleClaim("a1", nil)
		},
		"claiming the name of an agent that was not in the catalog yet": func(r *run) {
			r.services.extendSuspicions()
			(&renamer{Client: r.client()}).handleClaim("a1", nil)
		},
		"agent that may have lost its name": func(r *run) {
			c := r.client()
			c.APIs = []*capi.Client{nil}
			c.Rand = r.World.Stream(c.Name)
			(&renamer{Client: c}).handleClaim("a1", context.DeadlineExceeded)
			r.services.lastListed["a1"] = 1
			r.services.checkNodesStay([]api.Node{{Node: "s1"}}, math.MaxUint64)
		},
		"health watcher that has just begun": func(r *run) {
			r.watches.health.all = []*healthWatcher{{watcher: r.blockingClient(), agent: "a1", started: r.World.Now() - 20*second}}
			r.watches.health.checkTimely(r.World.Now())
		},
	}
	maps.Copy(all, lockControls())
	maps.Copy(all, holderControls())
	maps.Copy(all, watchControls())
	maps.Copy(all, wanControls())
	return all
}

func clientCanaries() map[string]func(*run) {
	return map[string]func(*run){
		"monotonic index": func(r *run) {
			c, read := r.client(), linearizability.Op{Key: "x", Mode: "stale", ServedBy: "s1", Life: 1}
			c.CheckMonotonic(read, 7)
			c.CheckMonotonic(read, 6)
		},
		"monotonic index, across servers": func(r *run) {
			c, read := r.client(), linearizability.Op{Key: "x", Mode: "consistent", ServedBy: "s1", Life: 1}
			c.CheckMonotonic(read, 7)
			read.ServedBy = "s2"
			c.CheckMonotonic(read, 6)
		},
		"each event once": func(r *run) {
			r.events.recordEvents("s1", 1, []*capi.UserEvent{{Payload: []byte("e")}, {Payload: []byte("e")}})
		},
		"each event once, forgotten": func(r *run) {
			r.events.recordEvents("s1", 1, []*capi.UserEvent{{Payload: []byte("e")}})
			r.events.recordEvents("s1", 1, nil)
		},
		"each event once, after a restart": func(r *run) {
			r.events.listings = map[agentEvent]listings{}
			for _, incarnation := range []int{1, 1, 1, 2} {
				r.events.checkOldEvents("s1", incarnation, []*capi.UserEvent{{ID: "e"}})
			}
		},
		"renamed nodes": func(r *run) {
			(&renamer{Client: r.client(), nodeName: "ext-2"}).checkNodes([]string{"ext-1", "ext-2"})
		},
		"renamed nodes, from the name of an agent": func(r *run) {
			r.renameFrom("a1", newClaimants([]string{"a1"}))
		},
		"slots": func(r *run) {
			r.programs.lock.recovered = true
			r.programs.recordAcquire(&r.programs.lock, newTenure("u1"), r.World.Now())
			r.programs.recordAcquire(&r.programs.lock, newTenure("u2"), r.World.Now())
		},
		"slots, during the faults": func(r *run) { r.overlap(newTenure("u1"), time.Millisecond) },
		"slots, beyond the error of the clocks": func(r *run) {
			r.Plan.Scenario.Clocks.Rates = []float64{0.95, 1.05}
			r.overlap(newTenure("u1"), 2*second)
		},
		"slots, by a command whose agent is silent": func(r *run) {
			h := r.harmedTenure(1)
			h.isCommand = true
			r.overlap(h, second)
		},
		"slots, after a killed command": func(r *run) {
			killed := r.World.AddNode(sim.NodeConfig{Name: "killed", Addrs: cluster.Address(14, 200)})
			k := &worker{programs: r.programs, job: &job{}, machine: killed, route: &route{node: "u1"}, child: &child{}}
			k.killCommand()
		},
		"slots, beside mild loss": func(r *run) { r.overlap(r.harmedTenure(0.01), 14*second) },
		"slots, long after a cut": func(r *run) {
			h := r.harmedTenure(1)
			time.Sleep(minute)
			r.overlap(h, second)
		},
		"wake-up of a lock": func(r *run) {
			r.programs.semaphore = slots{name: "semaphore", limit: 2, lastRelease: r.World.Now() - longAgo, recovered: true}
			r.programs.recordAcquire(&r.programs.semaphore, newTenure("u1"), r.World.Now()-wakeLimit-1)
		},
		"reserved node names": func(r *run) { (&renamer{Client: r.client()}).handleClaim("a1", nil) },
	}
}

// renameFrom renames a node against a stub server that still lists the node's service under the old name.
func (r *run) renameFrom(name string, c claimants) {
	rn := &renamer{Client: r.client(), claimants: c, nodeName: name}
	rn.Rand = r.World.Stream(rn.Name)
	rn.Endpoints = []string{"s1"}
	rn.APIs = []*capi.Client{stubClient(http.StatusOK, `[{"Node": {"Node": "`+name+`"}}, {"Node": {"Node": "ext"}}]`)}
	rn.rename(context.Background())
}

func bankCanaries() map[string]func(*run) {
	// transact makes a bank client read two accounts from a stub server that responds with status and body.
	transact := func(status int, body string) func(*run) {
		return func(r *run) {
			bc := new(bank).newBankClient(r.client())
			bc.Rand = r.World.Stream("bank")
			bc.Endpoints = []string{"s1"}
			bc.APIs = []*capi.Client{stubClient(status, body)}
			bc.readAccounts(context.Background(), []string{"a", "b"})
		}
	}
	return map[string]func(*run){
		"sum of accounts": func(r *run) {
			bc := new(bank).newBankClient(r.client())
			bc.checkSum([]linearizability.Step{
				{Key: "a", Found: true, Seen: "3 c1-1", SeenAt: 5},
				{Key: "b", Found: true, Seen: "-2 c1-1", SeenAt: 5},
			})
		},
		"transaction responses":                   transact(http.StatusConflict, `{}`),
		"transaction responses, without a result": transact(http.StatusOK, `{"Results": []}`),
		"transaction responses, result for the wrong key": transact(http.StatusOK,
			`{"Results": [{"KV": {"Key": "a", "ModifyIndex": 5}}, {"KV": {"Key": "c", "ModifyIndex": 5}}]}`),
	}
}

// stubClient returns a client of a server that gives the same response to every request.
func stubClient(status int, body string) *capi.Client { return clientOf(stubTransport{status, body}) }

// clientOf returns a client whose requests go to a fake server.
func clientOf(server http.RoundTripper) *capi.Client {
	c, err := capi.NewClient(&capi.Config{HttpClient: &http.Client{Transport: server}})
	if err != nil {
		panic(err)
	}
	return c
}

type stubTransport struct {
	status int
	body   string
}

func (s stubTransport) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: s.status, Header: http.Header{},
		Body: io.NopCloser(strings.NewReader(s.body))}, nil
}

func lockCanaries() map[string]func(*run) {
	return map[string]func(*run){
		"fencing tokens": func(r *run) {
			r.lock.recordAcquisition("h1", 2, r.World.Now())
			time.Sleep(time.Second)
			r.lock.recordAcquisition("h2", 2, r.World.Now())
		},
		"fencing tokens, two at once": func(r *run) {
			r.lock.recordWrite("h1", "s", 2)
			r.lock.recordWrite("h2", "t", 2)
		},
		"lock-delay": func(r *run) { r.handOver(14 * second) },
		"lock-delay, after a renewal": func(r *run) {
			renewal := linearizability.LockOp{Kind: linearizability.LockRenew, Session: "s", Done: true,
				Outcome: linearizability.OK, Call: minute + 3*second}
			r.handOver(17*second, renewal)
		},
		"lock-delay, after the TTL expired": func(r *run) { r.handOverAfterTTL(lockTTL + 14*second) },
		"session TTL":                       func(r *run) { r.contender(lockTTL / 2).checkEnded() },
		"session TTL, noticed during an acquire": func(r *run) {
			c := r.contender(0)
			c.validFor = lockTTL
			c.APIs = []*capi.Client{stubClient(http.StatusInternalServerError, "invalid session")}
			if _, err := c.acquire(context.Background()); err == nil {
				panic("acquire returned no error for an invalid session")
			}
		},
		"session health": func(r *run) {
			c := r.contender(0)
			c.machine = r.Machines.ByAgent["a1"]
			c.checkEnded()
		},
		"end of a session": func(r *run) {
			m := r.Machines.ByAgent["a1"]
			m.JobUp = false
			m.Changed[machine.Job] = r.World.Now() - longAgo
			r.lock.checkSessionEnd(m, "s", r.World.Now())
		},
		"end of a session, on a dead agent": func(r *run) {
			m := r.Machines.ByAgent["a1"]
			m.Stopped = r.World.Now() - longAgo
			r.lock.checkSessionEnd(m, "s", r.World.Now())
		},
		"skipped timeout": func(r *run) {
			r.lock.checkSkippedTimeout("s", nemesis.FaultRecord{At: r.World.Now() - second/2})
		},
		"lock handover": func(r *run) {
			r.lock.freeSince = r.World.Now() - longAgo
			r.lock.checkHandover(false, r.World.Now())
		},
	}
}

// contender returns a contender with a session that was renewed some time ago.
func (r *run) contender(sinceRenewal time.Duration) *contender {
	return &contender{Client: r.client(), lock: r.lock, session: "s", confirmedAt: time.Now().Add(-sinceRenewal)}
}

// handOver records two acquisitions by different sessions, gap apart and with the given operations between them,
// and checks that a lock-delay of 15 s was observed.
func (r *run) handOver(gap time.Duration, between ...linearizability.LockOp) {
	r.Plan.Scenario.Workload.LockDelay.Duration = 15 * second
	first := linearizability.LockOp{Kind: linearizability.LockAcquire, Session: "s", Done: true,
		Outcome: linearizability.OK, Call: minute, Return: minute}
	next := first
	next.Session = "t"
	next.Return = first.Return + gap
	r.lock.history = slices.Concat([]linearizability.LockOp{first}, between, []linearizability.LockOp{next})
	r.lock.checkLockDelay("h2")
}

// handOverAfterTTL is like handOver, for a first session whose TTL was last restarted at the time of its acquisition.
func (r *run) handOverAfterTTL(gap time.Duration) {
	r.lock.ttlStart["s"] = minute
	r.handOver(gap)
}

func lockControls() map[string]func(*run) {
	return map[string]func(*run){
		"lock-delay after a TTL": func(r *run) { r.handOverAfterTTL(lockTTL + 16*second) },
		"session that was destroyed": func(r *run) {
			r.lock.destroyed["s"] = true
			r.handOverAfterTTL(16 * second)
		},
		// The last holder learned that its session had ended.
		"renewal that was refused": func(r *run) {
			renewal := linearizability.LockOp{Kind: linearizability.LockRenew, Session: "s", Outcome: linearizability.OK,
				Call: minute + 14*second}
			r.handOver(16*second, renewal)
		},
		// A server whose clock runs at twice the true rate may end a lock-delay or a session in half the time.
		"fast clock of a server": func(r *run) {
			r.Plan.Scenario.Clocks.Rates = []float64{1, 1.5}
			r.Plan.Scenario.Faults = []spec.Fault{{Kind: "clock-drift", Target: "s1", Rate: 2}}
			r.handOver(8 * second)
			r.contender(6 * second).checkEnded()
			(&restorer{Client: r.client()}).checkLockDelay("a", restoreLockDelay*6/10)
		},
		// Another session acquires the lock while the previous holder still waits for the response to its release.
		"release in flight": func(r *run) {
			r.Plan.Scenario.Workload.LockDelay.Duration = 15 * second
			c := r.client()
			acquire := func(session string) {
				_ = r.lock.record(c, linearizability.LockAcquire, session,
					func(o *linearizability.LockOp) error { o.Done = true; return nil })
			}
			acquire("s")
			_ = r.lock.record(c, linearizability.LockRelease, "s", func(o *linearizability.LockOp) error {
				time.Sleep(time.Second)
				acquire("t")
				r.lock.checkLockDelay("h2")
				o.Done = true
				return nil
			})
		},
		"session of a node that left": func(r *run) {
			r.Cluster.Close() // so that s1 is not started when the fault ends
			c := r.contender(lockTTL / 2)
			c.creator = "s1"
			c.created = r.World.Now()
			r.Cluster.Nemesis.Inject(nemesis.Injection{Fault: nemesis.Fault{Kind: faults.Leave, Target: "s1"}, For: second,
				Hits: []string{"s1"}})
			c.checkEnded()
			time.Sleep(2 * second)
			c.checkEnded()
			c.created = r.World.Now() // the leave may still be on its way
			c.checkEnded()
		},
	}
}

func serviceCanaries() map[string]func(*run) {
	return map[string]func(*run){
		"services with their checks": func(r *run) {
			r.services.checkHasChecks([]api.CheckServiceNode{{
				Node:    &api.Node{Node: "a1"},
				Service: &api.NodeService{ID: "web"},
				Checks:  []api.HealthCheck{{CheckID: api.SerfCheckID}},
			}})
		},
		"nodes stay in the catalog": func(r *run) {
			r.services.lastListed["a1"] = 1
			r.services.checkNodesStay([]api.Node{{Node: "s1"}}, math.MaxUint64)
		},
		"detection of a dead node": func(r *run) {
			m := r.Machines.ByAgent["a1"]
			m.Stopped = r.World.Now() - longAgo
			r.services.checkTimely(m, api.HealthCheck{CheckID: api.SerfCheckID, Status: api.HealthPassing}, r.World.Now())
		},
		"detection of a dead service": func(r *run) {
			m := r.Machines.ByAgent["a1"]
			m.WebUp = false
			m.Changed[machine.Web] = r.World.Now() - longAgo
			r.services.checkTimely(m, api.HealthCheck{ServiceID: machine.Web, Status: api.HealthPassing}, r.World.Now())
		},
		"anti-entropy quiesces": func(r *run) {
			r.services.checkQuiescent(func() (bool, string) { return false, "it changes" })
		},
		"anti-entropy quiesces, redundant registration": func(r *run) {
			r.services.checkCommands(4, 5, func(uint64) ([]byte, error) {
				var b bytes.Buffer
				err := codec.NewEncoder(&b, &codec.MsgpackHandle{}).Encode(struct{ Node string }{"a1"})
				return append([]byte{byte(fsm.RegisterType)}, b.Bytes()...), err
			})
		},
	}
}

func dnsCanaries() map[string]func(*run) {
	web := question{"web.service", machine.Web}
	resolveNow := func(r *run) resolution { return resolution{r.World.Now(), r.World.Now(), []string{"10.0.5.1"}} }
	return map[string]func(*run){
		"age of DNS answers": func(r *run) {
			r.Plan.Scenario.Workload.MaxStale.Duration = second
			r.services.dns.answers = []answer{{"a1", web, resolveNow(r)}}
			if err := r.services.dns.checkAge([]raftsafety.Entry{}, nil); err != nil {
				panic(err)
			}
		},
		"DNS": func(r *run) {
			r.Machines.ByAgent["a1"].Stopped = r.World.Now() - longAgo
			r.services.dns.checkTimely("a1", web, resolveNow(r))
		},
		"DNS, service is down": func(r *run) {
			m := r.Machines.ByAgent["a1"]
			m.WebUp = false
			m.Changed[machine.Web] = r.World.Now() - longAgo
			r.services.dns.checkTimely("a1", web, resolveNow(r))
		},
	}
}
