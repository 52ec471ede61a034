package harness

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"time"

	"tribune/sim/trace"
)

// System.State needs access to the program's variables. For a program that is only started, such as one of
// sim.Main.Package, the roles come from what shows outside: its log, or its response to a request.

const (
	observerName = "observer"
	askInterval  = 250 * time.Millisecond
)

// withLineRoles returns s with the roles of RoleLines added to Roles.
func (s System) withLineRoles() System {
	if len(s.RoleLines) == 0 {
		return s
	}
	roles := map[string]func() string{}
	for role := range s.RoleLines {
		if role != "" {
			roles[role] = nil
		}
	}
	maps.Copy(roles, s.Roles)
	s.Roles = roles
	return s
}

// hasStates reports whether the nodes' roles are known without the functions in Roles.
func (s System) hasStates() bool { return s.State != nil || s.AskState != nil || len(s.RoleLines) > 0 }

func (s System) validateStates() error {
	sources := slices.DeleteFunc([]bool{s.State != nil, s.AskState != nil, len(s.RoleLines) > 0}, func(set bool) bool { return !set })
	if len(sources) > 1 {
		return errors.New("it has more than one of State, AskState and RoleLines: keep one")
	}
	if s.AskState != nil && slices.Contains(s.Nodes, observerName) {
		return fmt.Errorf("with AskState, a node cannot be called %s: that is the name of the machine that asks", observerName)
	}
	for _, role := range slices.Sorted(maps.Keys(s.RoleLines)) {
		if _, err := regexp.Compile(s.RoleLines[role]); err != nil {
			return fmt.Errorf("field RoleLines, role %q: %w", role, err)
		}
	}
	return nil
}

// observeLines gives a role to each node that logs its line of System.RoleLines.
func (r *roles) observeLines() {
	nodes := r.system.ownNodes()
	for _, role := range slices.Sorted(maps.Keys(r.system.RoleLines)) {
		line := regexp.MustCompile(r.system.RoleLines[role]) // validated
		r.world.Observe(slog.LevelInfo, func(e trace.Event) {
			if e.Kind != trace.Log || !slices.Contains(nodes, e.Node) {
				return
			}
			match := line.FindStringSubmatch(e.Text)
			if match == nil {
				return
			}
			state := State{Role: role}
			if i := line.SubexpIndex("term"); i > 0 {
				state.Term, _ = strconv.ParseUint(match[i], 10, 64) // anything but a number is no term
			}
			r.announced = append(r.announced, announcement{e.Node, &report{incarnation: r.world.Node(e.Node).Starts(), state: state}})
		})
	}
}

// An announcement is the state that a node has shown in its log. The next poll takes it over.
type announcement struct {
	node   string
	report *report
}

// askStates starts the machine that asks each node for its state.
func (r *run) askStates() {
	r.startOn(r.helperNode(observerName, 2), 0, func(ctx context.Context, observer *Client) {
		for _, name := range r.system.ownNodes() {
			c := *observer
			c.At = name
			go r.keepAsking(ctx, &c) // ends with the process
		}
		<-r.stop
	})
}

// keepAsking asks the node c.At for its state. After an error the node keeps its last state.
func (r *run) keepAsking(ctx context.Context, c *Client) {
	node := r.world.Node(c.At)
	for {
		time.Sleep(askInterval)
		if !node.Running() {
			continue
		}
		process := node.Starts()
		requestCtx, cancel := context.WithTimeout(ctx, r.system.Timeout)
		state, err := r.system.AskState(requestCtx, c)
		cancel()
		if err == nil {
			r.roles.reports[node.Name()] = &report{incarnation: process, state: state}
		}
	}
}

// takeOver updates the reports with the announcements since the last poll, and drops those of processes that have ended.
func (r *roles) takeOver() {
	for _, a := range r.announced {
		r.reports[a.node] = a.report
	}
	r.announced = nil
	for _, name := range r.system.Nodes {
		n := r.world.Node(name)
		if last := r.reports[name]; last != nil && (!n.Running() || last.incarnation != n.Starts()) {
			delete(r.reports, name)
		}
	}
}
