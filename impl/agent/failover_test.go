package agent_test

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"testing"
	"time"

	"tribune/impl/config"
	"tribune/impl/request/cutoff"
	"tribune/internal/testenv"
	"tribune/sim/simnet"
)

// withThreeServers runs f with three servers of dc1 on machines 1 to 3, which have the default timing, and a further
// agent on machine 4, whose settings come from change.
func withThreeServers(t *testing.T, change func(*config.Config), f func(servers []wanAgent, other wanAgent)) {
	inWorld(t, func(w world) {
		var servers []wanAgent
		for i := 1; i <= 3; i++ {
			m := w.machine(i)
			s := wanAgent{m, m.start(joinServers(3, true), defaultTiming)}
			defer s.stop()
			servers = append(servers, s)
		}
		other := wanAgent{machine: w.machine(4)}
		other.agent = other.start(change)
		defer other.stop()
		time.Sleep(20 * time.Second)
		f(servers, other)
	})
}

// serverInUse returns the server to which an agent sends a large write, and the other servers.
func serverInUse(a wanAgent, query string, servers []wanAgent) (used wanAgent, others []wanAgent) {
	const large = 1000
	var receiver string
	remove := a.lab.Net().Add(simnet.Block("observer", func(p *simnet.Packet) bool {
		if p.From == a.labMachine.Name() && p.ToPort == 8300 && p.Size > large {
			receiver = p.To
		}
		return false
	}))
	a.expect("PUT", "/v1/kv/large"+query, fmt.Sprintf("%*s", large, ""), http.StatusOK, "true")
	remove()
	i := slices.IndexFunc(servers, func(s wanAgent) bool { return s.labMachine.Name() == receiver })
	if i < 0 {
		a.Fatalf("the write went to %q, want a server", receiver)
	}
	return servers[i], slices.Delete(slices.Clone(servers), i, i+1)
}

// cutFromServers cuts a server off from the others, but not from any further agent.
func cutFromServers(s wanAgent, others []wanAgent) (heal func()) {
	names := []string{others[0].labMachine.Name(), others[1].labMachine.Name()}
	return s.lab.Net().Add(simnet.Block("cut", simnet.Between([]string{s.labMachine.Name()}, names)))
}

// within calls f, which must return in time.
func (w world) within(limit time.Duration, what string, f func()) {
	w.Helper()
	start := time.Now()
	f()
	if took := time.Since(start); took > limit {
		w.Errorf("%s took %v, want at most %v", what, took, limit)
	}
}

func otherDatacenter(c *config.Config) {
	c.Datacenter = "dc2"
	c.WAN.Join.Retry = []string{"10.0.0.1"}
}

func TestReadsLeaveASilentServer(t *testing.T) {
	for name, change := range map[string]func(*config.Config){"client agent": joinServers(3, false), "datacenter": otherDatacenter} {
		t.Run(name, func(t *testing.T) {
			withThreeServers(t, change, func(servers []wanAgent, a wanAgent) {
				used, _ := serverInUse(a, "?dc=dc1", servers)
				time.Sleep(time.Second)
				defer used.labMachine.Pause()()
				a.within(time.Second, "a read", func() { a.expect("GET", "/v1/kv/large?dc=dc1&stale", "", http.StatusOK, "") })
				time.Sleep(200 * time.Millisecond) // by now, the followers miss a leader that is silent
				a.within(7*time.Second, "a write", func() { a.expect("PUT", "/v1/kv/k?dc=dc1", "", http.StatusOK, "true") })
			})
		})
	}
}

// changeOfNewKey writes the key k, and returns the path of a blocking query for its next change.
func changeOfNewKey(a wanAgent) string {
	_, result, _ := a.request(a.agent, "PUT", "/v1/txn", `[{"KV": {"Verb": "set", "Key": "k"}}]`)
	index := regexp.MustCompile(`"ModifyIndex":(\d+)`).FindStringSubmatch(result)
	if index == nil {
		a.Fatalf("PUT /v1/txn = %s, want an index", result)
	}
	return "/v1/kv/k?raw&index=" + index[1]
}

// A holder must hear of the end of its session, or get an error, before the lock-delay has passed.
func TestLongBlockingQueryEndsInTimeAfterACutInTwoSteps(t *testing.T) {
	testenv.Long(t)
	for isolated := 3500 * time.Millisecond; isolated < 9*time.Second; isolated += 350 * time.Millisecond {
		withThreeServers(t, joinServers(3, false), func(servers []wanAgent, a wanAgent) {
			used, others := serverInUse(a, "", servers)
			query := changeOfNewKey(a)
			ended := make(chan time.Time, 1)
			go func() {
				_, _, _ = a.request(a.agent, "GET", query, "") // either outcome tells the holder
				ended <- time.Now()
			}()
			time.Sleep(time.Second)
			link := simnet.Between([]string{a.labMachine.Name()}, []string{used.labMachine.Name()})
			defer a.lab.Net().Add(simnet.Block("first cut", link))()
			others[0].expect("PUT", "/v1/kv/k", "new", http.StatusOK, "true")
			changed := time.Now()
			time.Sleep(isolated)
			a.labMachine.Cut()
			if took := (<-ended).Sub(changed); took > cutoff.Bound {
				a.Errorf("isolated after %v: the query ended %v after the change, want at most %v", isolated, took, cutoff.Bound)
			}
		})
	}
}

func TestBlockingQueryLeavesAServerThatIsCutOff(t *testing.T) {
	withThreeServers(t, joinServers(3, false), func(servers []wanAgent, a wanAgent) {
		used, others := serverInUse(a, "", servers)
		query := changeOfNewKey(a)
		done := make(chan struct{})
		go func() {
			defer close(done)
			a.expect("GET", query, "", http.StatusOK, "new")
		}()
		time.Sleep(time.Second)
		defer cutFromServers(used, others)()
		// The server itself would give the query up after 15 s. By then, a lock could have a new holder.
		a.within(10*time.Second, "the news of a change", func() {
			time.Sleep(6 * time.Second)
			others[0].expect("PUT", "/v1/kv/k", "new", http.StatusOK, "true")
			<-done
		})
	})
}

func TestRequestLeavesAServerThatIsCutOff(t *testing.T) {
	withThreeServers(t, joinServers(3, false), func(servers []wanAgent, a wanAgent) {
		used, others := serverInUse(a, "", servers)
		defer cutFromServers(used, others)()
		time.Sleep(6 * time.Second)
		a.within(8*time.Second, "a write", func() { a.expect("PUT", "/v1/kv/k", "", http.StatusOK, "true") })
	})
}
