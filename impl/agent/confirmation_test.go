package agent_test

import (
	"net/http"
	"sync"
	"testing"
	"time"

	"tribune/impl/request/cutoff"
)

// withOnlyServer runs f with one server that has the default timing, and its client agent. f may replace them.
func withOnlyServer(t *testing.T, f func(server, client *wanAgent)) {
	inWorld(t, func(w world) {
		server := w.startWANAgent(1, defaultTiming)
		defer func() { server.stop() }()
		client := wanAgent{machine: w.machine(2)}
		client.agent = client.start(joinServers(1, false))
		defer func() { client.stop() }()
		client.waitReady(client.agent)
		time.Sleep(5 * time.Second)
		f(&server, &client)
	})
}

// pause freezes machines while their clocks go on. The test continues on another machine.
func (w world) pause(d time.Duration, machines ...machine) {
	w.machine(99).labMachine.Enter()
	for _, m := range machines {
		defer m.labMachine.Pause()()
	}
	time.Sleep(d)
}

// watchDuring calls f while each agent has a blocking query that waits for a minute, and must then have the given status.
func watchDuring(status int, agents []*wanAgent, f func()) {
	var watchers sync.WaitGroup
	for _, a := range agents {
		watchers.Go(func() { a.expect("GET", "/v1/kv/ready?index=999999&wait=1m", "", status, "") })
	}
	f()
	watchers.Wait()
}

func TestBlockingQueriesOutlastPauseOfTheirAgent(t *testing.T) {
	withOnlyServer(t, func(server, client *wanAgent) {
		for _, paused := range [][]*wanAgent{{server}, {client}, {server, client}} {
			var machines []machine
			for _, a := range paused {
				machines = append(machines, a.machine)
			}
			for _, before := range []time.Duration{5500 * time.Millisecond, 9 * time.Second} {
				watchDuring(http.StatusOK, paused, func() {
					time.Sleep(before)
					server.pause(20*time.Second, machines...)
				})
			}
		}
	})
}

func TestPausedAgentThatIsCutOffFailsItsQueries(t *testing.T) {
	withOnlyServer(t, func(_, client *wanAgent) {
		var resumed time.Time
		watchDuring(http.StatusInternalServerError, []*wanAgent{client}, func() {
			time.Sleep(3 * time.Second)
			client.labMachine.Cut()
			client.pause(cutoff.Bound, client.machine)
			resumed = time.Now()
		})
		if took := time.Since(resumed).Round(time.Second); took > 3*time.Second {
			client.Errorf("the blocking query failed %v after the pause, want at most 3s", took)
		}
	})
}

func TestBlockingQueryOutlastsRestartOfOnlyServer(t *testing.T) {
	withOnlyServer(t, func(server, client *wanAgent) {
		for before := 5 * time.Second; before < 10*time.Second; before += 950 * time.Millisecond {
			watchDuring(http.StatusOK, []*wanAgent{client}, func() {
				time.Sleep(before)
				server.stop()
				time.Sleep(11 * time.Second)
				*server = server.startWANAgent(1, defaultTiming)
			})
		}
	})
}

func TestConfirmationComesFromTheNamedDatacenter(t *testing.T) {
	inFederation(t, func(client, server1, server2 wanAgent) {
		const path = "/v1/status/confirmation?dc="
		client.expect("GET", path+"dc2", "", http.StatusOK, `"Age"`)
		server2.labMachine.Cut()
		for _, a := range []wanAgent{client, server1} {
			a.expect("GET", path+"dc2", "", http.StatusInternalServerError, "no server currently reachable")
			a.expect("GET", path+"dc1", "", http.StatusOK, `"Age"`)
		}
	})
}
