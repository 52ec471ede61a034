package agent_test

import (
	"fmt"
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
}

func (r *replacement) startFirst() {
	m := r.machine(1)
	r.first = aclAgent{m, m.start(defaultTiming, func(c *config.Config) {
		c.Autopilot.Stabilization = time.Hour // so that only the leave gives the successor its vote
	})}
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
			r.throttle(800_000)
			r.startSuccessor(1)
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

func TestDeadSuccessorPreventsNoLeave(t *testing.T) {
	for name, silence := range map[string]func(r *replacement){
		"stopped": func(*replacement) {},
		"silent":  func(r *replacement) { r.successor.labMachine.Cut() },
	} {
		t.Run(name, func(t *testing.T) {
			inReplacement(t, func(r *replacement) {
				defer r.close(r.first.agent)
				r.startSuccessor(1)
				silence(r)
				r.close(r.successor.agent)
				r.first.admin("PUT /v1/agent/leave")
			})
		})
	}
}
