package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"tribune/sim"
	"tribune/sim/nemesis"
)

// An Action is something that an operator does to one node, such as a defragmentation or a change of members.
//
// A case lists actions among its faults, with the Name as their kind. Searches generate them, repeat and interrupt them,
// and aim crashes into them. The operator takes one action at a time. This case crashes a node during an action:
//
//	faults:
//	  - {kind: defragment, target: leader, at: 4s, retries: 1}
//	  - {kind: kill, target: here, on: action-begins, after: 3ms, for: 1s}
type Action struct {
	// Name is a word such as "defragment". It must not be a kind of fault.
	Name string
	// Do makes one attempt, on a machine that no partition cuts off. It must return when ctx ends. An error is no problem of the
	// system, since the target may be down; the case decides whether the operator tries again.
	Do func(ctx context.Context, o *Operator) error
	// Undo, if not nil, takes the action back, after the time that the case gives it. It is called even if Do has
	// failed, and is repeated until it succeeds. If it still fails a minute after the faults have ended, that is a problem.
	Undo func(ctx context.Context, o *Operator) error
}

// An Operator takes an action.
type Operator struct {
	// Client is the operator's machine. For each attempt, At is the node in the case's key "with", or else a random one,
	// which is the target only if there is no other. Memory lasts from the first attempt of Do to the last one of Undo.
	*Client
	// Target is the node that the action is about.
	Target string

	action *action
}

// Stop kills the process of the target, and keeps it down until Start or the end of the action.
func (o *Operator) Stop() { o.action.inWorld(o.action.stop) }

// Wipe stops the target, and empties its disk.
func (o *Operator) Wipe() {
	o.Stop()
	o.action.inWorld(o.action.world.Node(o.Target).Wipe)
}

// Start starts the target after Stop or Wipe, unless a fault keeps it down. It does not wait for the program.
func (o *Operator) Start() { o.action.inWorld(o.action.start) }

// SetMain makes m the program of the target's later processes, in place of what System.Main returns. A member that joins
// a cluster often needs other arguments than one that founds it. If m names a Package, System.Main must name it too.
func (o *Operator) SetMain(m sim.Main) { o.action.mains[o.Target] = m }

const (
	operatorName = "operator"
	undoPause    = time.Second
	undoLimit    = time.Minute // counted from the end of the fault phase
)

// action is an Action on one target, in a run.
type action struct {
	*run
	Action
	target, via string
	rand        *rand.Rand
	memory      any  // Client.Memory, between the attempts
	began       bool // the operator is busy with this action
	stopped     bool // it keeps the target down
}

// attempt is a call of an action's Do or Undo.
type attempt struct {
	name, target string
	since        time.Duration
}

// Operation implements nemesis.Operator.
func (r *run) Operation(s nemesis.Injection, target, via string) nemesis.Operation {
	i := slices.IndexFunc(r.system.Actions, func(a Action) bool { return a.Name == s.Kind })
	a := &action{run: r, Action: r.system.Actions[i], target: target, via: via}
	a.rand = r.world.Stream(fmt.Sprint("action ", s.ID, " ", s.Turn, " ", target))
	return nemesis.Operation{Try: a.try, Undo: a.end}
}

func (a *action) try(ctx context.Context) error {
	if a.operating && !a.began {
		return errors.New("the operator is busy with another action")
	}
	a.operating, a.began = true, true
	return a.attempt(ctx, a.Do)
}

// end undoes the action, and frees the operator.
func (a *action) end() {
	if !a.began {
		return
	}
	for a.Undo != nil {
		ctx, cancel := context.WithTimeout(context.Background(), max(a.system.Timeout, 10*time.Second))
		err := a.attempt(ctx, a.Undo)
		cancel()
		if err == nil {
			break
		}
		if a.world.Now() > a.c.end()+undoLimit {
			a.world.Violate("undo of "+a.Name, "%v after the faults, it still fails for %s: %v", undoLimit, a.target, err)
			break
		}
		time.Sleep(undoPause)
	}
	a.start()
	a.operating = false
}

// attempt calls do in a new process of the operator's machine.
func (a *action) attempt(ctx context.Context, do func(context.Context, *Operator) error) error {
	const grace = 10 * time.Second // for a function that ignores ctx
	node := a.helperNode(operatorName, 1)
	err := errors.New("it did not return when its context had ended")
	a.startOn(node, 0, func(_ context.Context, c *Client) {
		c.At = a.chooseNode()
		c.Draws = a.rand
		c.Memory = a.memory
		err = do(ctx, &Operator{Client: c, Target: a.target, action: a})
		a.memory = c.Memory
	})
	a.attempting = &attempt{name: a.Name, target: a.target, since: a.world.Now()}
	process := node.Starts()
	stop := context.AfterFunc(ctx, func() {
		time.Sleep(grace)
		if node.Starts() == process {
			node.Kill()
		}
	})
	node.Wait()
	a.attempting = nil
	stop()
	if panicked := node.Err(); panicked != nil {
		a.result.Broken = fmt.Sprintf("the operator exited in the action %s: %v", a.Name, panicked)
	}
	return err
}

// chooseNode returns the value of Operator.At. It avoids the target, which cannot take a command while the action keeps
// it down.
func (a *action) chooseNode() string {
	others := slices.DeleteFunc(slices.Clone(a.system.ownNodes()), func(node string) bool { return node == a.target })
	if a.via != "" || len(others) == 0 {
		return cmp.Or(a.via, a.target)
	}
	return pick(a.rand, others...)
}

// inWorld calls f on a goroutine that belongs to no node, and waits for it. The goroutines that f starts must outlive the
// operator's process.
func (a *action) inWorld(f func()) {
	done := make(chan struct{})
	a.world.After(0, func() {
		a.world.Go(func() {
			f()
			close(done)
		})
	})
	<-done
}

func (a *action) stop() {
	if !a.stopped {
		a.stopped = true
		a.Down(a.target, a.world.Node(a.target).Kill)
	}
}

func (a *action) start() {
	if a.stopped {
		a.stopped = false
		a.Up(a.target)
	}
}

// helperNode returns a machine that is neither a node nor a client, and adds it at its first use.
func (r *run) helperNode(name string, number int) *sim.Node {
	if n := r.world.Node(name); n != nil {
		return n
	}
	return r.world.AddNode(sim.NodeConfig{Name: name, Addrs: r.system.addresses(2, number)})
}

// addActions adds the system's actions, and their trigger, to a topology.
func (s System) addActions(t *nemesis.Topology) {
	for _, a := range s.Actions {
		words := strings.ReplaceAll(a.Name, "%", "%%") + " of %s"
		t.Kinds = append(t.Kinds, nemesis.Action(a.Name, words, a.Undo != nil, 0))
	}
	trigger := nemesis.ActionTrigger()
	known := slices.ContainsFunc(t.Points, func(p nemesis.Trigger) bool { return p.Name == trigger.Name })
	if len(s.Actions) > 0 && !known {
		t.Points = append(t.Points, trigger)
	}
}

func (s System) validateActions() error {
	if len(s.Actions) > 0 && slices.Contains(s.Nodes, operatorName) {
		return fmt.Errorf("with Actions, a node cannot be called %s: that is the name of the operator's machine", operatorName)
	}
	taken := System{}.topology().KindNames()
	for i, a := range s.Actions {
		switch {
		case a.Name == "" || a.Do == nil:
			return fmt.Errorf("System.Actions[%d] needs a Name and Do", i)
		case a.Name != strings.ToLower(a.Name) || len(strings.Fields(a.Name)) != 1:
			return fmt.Errorf("the name of the action %q must be one word in lower case, such as add-member", a.Name)
		case slices.Contains(taken, a.Name):
			return fmt.Errorf("the action %q has the name of another action, or of a kind of fault: rename it", a.Name)
		}
		taken = append(taken, a.Name)
	}
	return nil
}
