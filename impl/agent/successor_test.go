package agent_test

import (
	"bytes"
	"cmp"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"tribune/impl/config"
	"tribune/sim/simnet"
)

// A replacement is an only server with data, and its successor. They have the default timing.
type replacement struct {
	world
	first, successor aclAgent
	firstLog         bytes.Buffer // read it only after the first server has stopped
	successorName    string       // by default the host name
}

func (r *replacement) startFirst() {
	m := r.machine(1)
	c := m.config(defaultTiming)
	c.Autopilot.Stabilization = time.Hour // so that only the leave gives the successor its vote
	a, err := m.tryStartWith(c, slog.NewTextHandler(&r.firstLog, nil))
	if err != nil {
		r.Fatal(err)
	}
	r.first = aclAgent{m, a}
}

// startSuccessor returns as soon as the raft group lists the successor.
func (r *replacement) startSuccessor(bootstrapExpect int) {
	r.joinSuccessor(bootstrapExpect)
	r.first.await(time.Minute, "GET /v1/operator/raft/configuration", "10.0.0.2:8300")
}

// joinSuccessor returns as soon as gossip lists the successor.
func (r *replacement) joinSuccessor(bootstrapExpect int) {
	m := r.machine(2)
	r.successor = aclAgent{m, m.start(defaultTiming, func(c *config.Config) {
		c.NodeName = cmp.Or(r.successorName, c.NodeName)
		c.BootstrapExpect = bootstrapExpect
		c.Join.Retry = []string{"10.0.0.1"}
	})}
	r.first.await(time.Minute, "GET /v1/agent/members", "10.0.0.2")
}

// throttle stores a megabyte, and limits the link to the successor, in bits a second.
func (r *replacement) throttle(bandwidth int64) {
	for i := range 50 {
		r.first.admin("PUT /v1/kv/large/%d %s", i, strings.Repeat(fmt.Sprint(i%10), 20_000))
	}
	r.lab.Net().Add(simnet.Throttle("slow link", simnet.OneWay([]string{"m1"}, []string{"m2"}), bandwidth))
}

// keepFailedServers stops autopilot from removing a failed successor from the raft group.
func (r *replacement) keepFailedServers() {
	const path = "/v1/operator/autopilot/configuration"
	const cleanup = `"CleanupDeadServers":true`
	settings := r.first.expect(root, "GET "+path, 200, cleanup).body
	r.first.admin("PUT %s %s", path, strings.Replace(settings, cleanup, `"CleanupDeadServers":false`, 1))
}

func inReplacement(t *testing.T, f func(r *replacement)) {
	inWorld(t, func(w world) {
		r := &replacement{world: w}
		r.startFirst()
		r.first.await(time.Minute, "PUT /v1/kv/k kept", "true")
		f(r)
	})
}

// wantSuccession lets the first server leave, and stops both agents.
func (r *replacement) wantSuccession() {
	r.Helper()
	defer r.close(r.successor.agent)
	r.first.admin("PUT /v1/agent/leave")
	r.close(r.first.agent)
	r.successor.await(time.Minute, "GET /v1/kv/k?raw&consistent", "kept")
}

func TestLeaveOfAnOnlyVoterEndsWithALeader(t *testing.T) {
	for name, prepare := range map[string]func(r *replacement){
		"a standby":                     func(r *replacement) { r.startSuccessor(1) },
		"a successor without bootstrap": func(r *replacement) { r.startSuccessor(0) },
		"one that still receives the data": func(r *replacement) {
			r.throttle(2_000_000)
			r.startSuccessor(1)
		},
		// The request for the successor's progress can time out behind the data. The leave is then refused early, and must be repeated.
		"one whose data fill the link for 10 s": func(r *replacement) {
			r.throttle(800_000)
			r.startSuccessor(1)
			r.first.await(time.Minute, "PUT /v1/agent/leave", "")
		},
		"one that has left under a former name": func(r *replacement) {
			r.startSuccessor(1)
			r.successor.admin("PUT /v1/agent/leave")
			r.close(r.successor.agent)
			r.successorName = "renamed"
			r.startSuccessor(1)
			r.first.await(time.Minute, "GET /v1/operator/raft/configuration", "renamed")
		},
		"before the voter leads after its restart": func(r *replacement) {
			r.startSuccessor(1)
			time.Sleep(10 * time.Second)
			r.close(r.first.agent)
			r.startFirst()
		},
		"before the raft group has the successor": func(r *replacement) {
			r.close(r.first.agent)
			time.Sleep(2 * time.Hour) // so that it leads late
			r.startFirst()
			r.joinSuccessor(1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inReplacement(t, func(r *replacement) {
				prepare(r)
				r.wantSuccession()
			})
		})
	}
}

func TestLeaveOfAnOnlyVoterIsRefusedWhileItsSuccessorLags(t *testing.T) {
	inReplacement(t, func(r *replacement) {
		r.startSuccessor(1)
		time.Sleep(10 * time.Second)
		resume := r.successor.disk.Stall()
		r.first.admin("PUT /v1/kv/missed")
		r.first.expect(root, "PUT /v1/agent/leave", 500, "no successor can take over yet")
		r.first.admin("PUT /v1/kv/afterwards")
		resume()
		r.wantSuccession()
	})
}

// A signal cannot be refused, so the log is the only sign that the successor is stranded.
func TestSignalThatStrandsASuccessorIsLogged(t *testing.T) {
	inReplacement(t, func(r *replacement) {
		r.startSuccessor(1)
		defer r.close(r.successor.agent)
		time.Sleep(10 * time.Second)
		defer r.successor.disk.Stall()()
		r.first.admin("PUT /v1/kv/missed")
		r.first.labMachine.Enter()
		if err := r.first.agent.Leave(r.Context()); err != nil {
			r.Errorf("Leave() = %v, want nil", err)
		}
		r.close(r.first.agent)
		if got, want := r.firstLog.String(), "leaving as the only voter"; !strings.Contains(got, want) {
			r.Errorf("the log lacks %q:\n%s", want, got)
		}
	})
}

func TestDeadSuccessorPreventsNoLeave(t *testing.T) {
	for name, silence := range map[string]func(r *replacement){
		"stopped": func(*replacement) {},
		"silent":  func(r *replacement) { r.successor.labMachine.Cut() },
	} {
		t.Run(name, func(t *testing.T) {
			inReplacement(t, func(r *replacement) {
				defer r.close(r.first.agent)
				r.keepFailedServers() // otherwise a slow leave can save its last wait, and look fast
				r.startSuccessor(1)
				time.Sleep(time.Minute) // a pool that still announces its join would wait for that connection first
				silence(r)
				r.close(r.successor.agent)
				start := time.Now()
				r.first.admin("PUT /v1/agent/leave")
				// The manual promises about 15 s. A second search for a silent successor would add 5 s.
				if took, limit := time.Since(start), 17*time.Second; took > limit {
					r.Errorf("PUT /v1/agent/leave took %v, want at most %v", took, limit)
				}
			})
		})
	}
}
